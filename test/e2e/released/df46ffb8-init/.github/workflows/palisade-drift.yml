# Detects manual changes every night, and changes nothing. Does nothing until the repository variable
# DRIFT_ENVIRONMENTS is set, as in ["staging", "prod"]. Setup: node_modules/palisade/docs/guides/pull-requests.md
name: Palisade drift

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions: {}

env:
  # The folder of Pulumi.yaml in the repository.
  PROJECT: "."
  # npx must never download a package that the lockfile doesn't name.
  npm_config_yes: "false"

jobs:
  refresh:
    name: Detect drift
    if: ${{ vars.DRIFT_ENVIRONMENTS != '' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        environment: ${{ fromJSON(vars.DRIFT_ENVIRONMENTS) }}
    # Has no reviewers, who would have to approve every night.
    environment: ${{ matrix.environment }}-drift
    concurrency:
      group: drift-${{ matrix.environment }}
      cancel-in-progress: false
    permissions:
      contents: read
      id-token: write
    env:
      ENVIRONMENT: ${{ matrix.environment }}
    defaults:
      run:
        working-directory: ${{ env.PROJECT }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
      - name: Install
        run: npm ci
      - uses: pulumi/actions@8e5e406f4007fca908480587cb9893c07090f58d # v7.0.0
        with:
          pulumi-version: 3.280.0
      - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: ${{ vars.DEPLOY_ROLE_ARN }}
          aws-region: ${{ vars.AWS_REGION }}
          role-duration-seconds: 3600
      - name: Compare the state with the account
        # Only a backend of your own needs these: node_modules/palisade/docs/guides/state.md
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
          PGPASSWORD: ${{ secrets.PGPASSWORD }}
        # Pulumi reports what was changed or deleted, and the gate what was added. --event-log needs the variable.
        run: |
          PULUMI_DEBUG_COMMANDS=true npx palisade shell "$ENVIRONMENT" -- pulumi refresh --non-interactive \
            --preview-only --expect-no-changes --event-log "$RUNNER_TEMP/refresh.json" || code=$?
          npx palisade shell "$ENVIRONMENT" -- pulumi stack export --show-secrets |
            npx palisade gate --state - --refresh-log "$RUNNER_TEMP/refresh.json"
          exit "${code:-0}"

  issue:
    name: Report
    needs: refresh
    if: ${{ failure() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      issues: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
      RUN: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}
    steps:
      - name: Open an issue, or comment on the open one
        run: |
          text="An environment differs from its Pulumi state, fails a policy, or could not be checked: $RUN"
          gh label create drift --force --description "An environment was changed manually"
          issue=$(gh issue list --label drift --state open --limit 1 --json number --jq '.[].number')
          if [ -n "$issue" ]; then gh issue comment "$issue" --body "$text"
          else gh issue create --title "Drift" --label drift --body "$text"; fi
