# Evaluates the policies for every Pulumi.<environment>.yaml, and comments on what a pull request changes.
# Needs no setup and no AWS credentials: node_modules/palisade/docs/guides/pull-requests.md
name: Palisade gate

on: pull_request

permissions: {}

concurrency:
  group: palisade-gate-${{ github.event.pull_request.number }}
  cancel-in-progress: true

env:
  # The folder of Pulumi.yaml in the repository.
  PROJECT: "."
  # npx must never download a package that the lockfile doesn't name.
  npm_config_yes: "false"

jobs:
  # Runs the pull request's code, so it may only read.
  gate:
    name: Gate
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
    steps:
      # Side by side: in a nested checkout, npm would fall back on the outer project and compare that with itself.
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          path: head
          persist-credentials: false
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          ref: ${{ github.event.pull_request.base.sha }}
          path: base
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
      - name: Evaluate the base branch
        # An environment without a baseline is evaluated alone, so that all its findings count. Its comment says so.
        continue-on-error: true
        run: |
          cd "base/$PROJECT"
          [ -f Pulumi.yaml ] || exit 0
          npm ci
          for file in Pulumi.*.yaml; do
            environment=$(basename "${file#Pulumi.}" .yaml)
            npx palisade gate "$environment" --format json --out "$GITHUB_WORKSPACE/baselines/$environment.json" || true
          done
      - name: Evaluate the pull request
        env:
          PALISADE_COMMIT: ${{ github.event.pull_request.head.sha }}
        run: |
          reports=$GITHUB_WORKSPACE/reports
          mkdir -p "$reports"
          cd "head/$PROJECT"
          failed=0
          npm ci || failed=1
          shopt -s nullglob
          # A deleted stack file destroys nothing, and its environment is no longer evaluated. It comes first in the comment.
          for file in "$GITHUB_WORKSPACE/base/$PROJECT"/Pulumi.*.yaml; do
            file=$(basename "$file")
            environment=$(basename "${file#Pulumi.}" .yaml)
            [ -f "$file" ] ||
              printf '### Palisade: %s **has its stack file deleted**: what is deployed stays, and is no longer evaluated (commit %.7s)\n' \
                "$environment" "$PALISADE_COMMIT" > "$reports/0-$environment.md"
          done
          for file in Pulumi.*.yaml; do
            environment=$(basename "${file#Pulumi.}" .yaml)
            baseline=$GITHUB_WORKSPACE/baselines/$environment.json
            if [ -f "$baseline" ]; then set -- --baseline "$baseline"; else set --; fi
            npx palisade gate "$environment" "$@" --reports "$reports" || failed=1
            # Otherwise the comment would leave this environment out, or keep the result of an earlier push.
            [ -f "$reports/$environment.md" ] ||
              printf '### Palisade: %s **could not be evaluated** (commit %.7s)\n\nSee the log of the Gate job.\n\n' \
                "$environment" "$PALISADE_COMMIT" > "$reports/$environment.md"
          done
          set -- "$reports"/*.md
          [ $# -gt 0 ] || { echo "$PROJECT has no Pulumi.<environment>.yaml: correct PROJECT in this workflow"; exit 1; }
          cat "$@" >> "$GITHUB_STEP_SUMMARY"
          exit "$failed"
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: ${{ !cancelled() }}
        with:
          name: palisade-reports
          path: reports

  # May write, so it runs no code of the repository. A fork's token is read-only: see the summary of the Gate job.
  report:
    name: Report
    needs: gate
    if: ${{ !cancelled() && github.event.pull_request.head.repo.full_name == github.repository }}
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      actions: read
      contents: read
      pull-requests: write
      security-events: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: palisade-reports
          path: reports
      - name: Comment
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          NUMBER: ${{ github.event.pull_request.number }}
        run: |
          awk 'FNR == 1 && NR > 1 { print "" } 1' reports/*.md > comment.md
          # GitHub rejects a comment of more than 65,536 characters. The job summary keeps the details.
          [ "$(wc -c < comment.md)" -le 65536 ] || sed -i '/^<details>/,/^<\/details>/d' comment.md
          # All workflows comment as one user, so its last comment may be another workflow's.
          ours='.[] | select(.user.login == "github-actions[bot]" and (.body | startswith("### Palisade: "))) | .id'
          id=$(gh api --paginate "repos/$GH_REPO/issues/$NUMBER/comments" --jq "$ours" | tail -n 1)
          if [ -n "$id" ]; then gh api --method PATCH "repos/$GH_REPO/issues/comments/$id" -F body=@comment.md --silent
          else gh pr comment "$NUMBER" --body-file comment.md; fi
      - uses: github/codeql-action/upload-sarif@e4fba868fa4b1b91e1fdab776edc8cfbe6e9fb81 # v4.37.3
        # In a private repository, code scanning needs a license.
        if: >-
          ${{ !cancelled() && hashFiles('reports/*.sarif') != ''
          && (!github.event.repository.private || vars.CODE_SCANNING == 'true') }}
        with:
          sarif_file: reports
