# Whether somebody changed by hand what Pulumi made: looked at every night, and changed by nothing here. docs/guides/pull-requests.md says how to set it up.
name: Drift

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions: {}

jobs:
  refresh:
    name: Look at ${{ matrix.environment }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        environment: [staging, prod]
    # Without reviewers, who would have to approve every night.
    environment: ${{ matrix.environment }}-drift
    concurrency:
      group: drift-${{ matrix.environment }}
      cancel-in-progress: false
    permissions:
      contents: read
      id-token: write
    env:
      ENVIRONMENT: ${{ matrix.environment }}
      PULUMI_BACKEND_URL: s3://${{ vars.STATE_BUCKET }}?region=${{ vars.AWS_REGION }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: pulumi/actions@8e5e406f4007fca908480587cb9893c07090f58d # v7.0.0
        with:
          pulumi-version: 3.259.0
      - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: ${{ vars.DEPLOY_ROLE_ARN }}
          aws-region: ${{ vars.AWS_REGION }}
          role-duration-seconds: 3600
      - name: Compare the state with the account
        run: pulumi refresh --stack "$ENVIRONMENT" --non-interactive --preview-only --expect-no-changes

  issue:
    name: Tell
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
      - name: Open an issue, or add to the open one
        run: |
          text="An environment is not what its state says, or could not be looked at: $RUN"
          gh label create drift --force --description "An environment was changed by hand"
          issue=$(gh issue list --label drift --state open --limit 1 --json number --jq '.[].number')
          if [ -n "$issue" ]; then gh issue comment "$issue" --body "$text"
          else gh issue create --title "Drift" --label drift --body "$text"; fi
