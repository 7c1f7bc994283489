#!/usr/bin/env bash
# Succeeds in a team's clone, where Palisade's own workflows have nothing to do. Such a clone has a stack file that is
# no longer a sample. The files decide, and not a setting of the repository, so that maintainers can't forget one.
set -euo pipefail

for file in Pulumi.*.yaml; do
  if ! grep -q ':role/your-administrator' "$file"; then
    echo "::notice::$file is not a sample, so Palisade's own suites don't run in this repository."
    exit 0
  fi
done
exit 1
