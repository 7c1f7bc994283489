#!/usr/bin/env bash
# Succeeds in a team's clone, where Palisade's own workflows have nothing to do. Such a clone has deployed or removed a
# sample, or has the gate's workflow. The files decide, and not a setting, so that maintainers can't forget one.
set -euo pipefail

is_sample() { grep -qs ':role/your-administrator' "$1"; }

if is_sample Pulumi.staging.yaml && is_sample Pulumi.prod.yaml && [ ! -e .github/workflows/palisade-gate.yml ]; then
  exit 1
fi
echo "::notice::This is a team's clone of Palisade, so Palisade's own suites don't run."
