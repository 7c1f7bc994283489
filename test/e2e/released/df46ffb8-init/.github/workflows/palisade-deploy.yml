# Previews and deploys the default branch. Does nothing until the repository variable DEPLOY_ENVIRONMENTS is set, as in
# ["staging", "prod"]. Setup: node_modules/palisade/docs/guides/pull-requests.md
name: Palisade deploy

on:
  push:
    # The deploy role must trust each branch or tag here: node_modules/palisade/docs/guides/iam.md
    branches: ["main"]
  workflow_dispatch:
    inputs:
      environment:
        description: The environment to preview or deploy
        type: environment
        required: true
      commit:
        description: To deploy, the commit from the preview's summary

permissions: {}

# A slow preview must not let an older push deploy after a newer one.
concurrency: palisade-run-${{ inputs.environment }}

env:
  # The folder of Pulumi.yaml in the repository.
  PROJECT: "."
  # npx must never download a package that the lockfile doesn't name.
  npm_config_yes: "false"

jobs:
  preview:
    name: Preview
    if: ${{ vars.DEPLOY_ENVIRONMENTS != '' && !inputs.commit }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # In the order of the list. A failure cancels the environments after it.
    strategy:
      max-parallel: 1
      matrix:
        environment: >-
          ${{ fromJSON(inputs.environment && format('["{0}"]', inputs.environment) || vars.DEPLOY_ENVIRONMENTS) }}
    # Its reviewers approve each job, and the deploy role trusts only runs in it.
    environment: ${{ matrix.environment }}
    permissions:
      contents: read
      id-token: write
    env:
      ENVIRONMENT: ${{ matrix.environment }}
      COMMIT: ${{ inputs.commit || github.sha }}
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
          role-duration-seconds: 14400
      - name: Preview
        # Only a backend of your own needs these: node_modules/palisade/docs/guides/state.md
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
          PGPASSWORD: ${{ secrets.PGPASSWORD }}
        run: |
          set -o pipefail
          npx palisade shell "$ENVIRONMENT" -- pulumi preview --diff --non-interactive | tee "$RUNNER_TEMP/preview"
          printf '### %s, commit %s\n\n' "$ENVIRONMENT" "\`$COMMIT\`" >> "$GITHUB_STEP_SUMMARY"
          # GitHub rejects a summary above 1 MiB.
          sed 's/^/    /; 3000{s/.*/The rest is in the log./;q;}' "$RUNNER_TEMP/preview" >> "$GITHUB_STEP_SUMMARY"

  deploy:
    name: Deploy
    needs: preview
    # Not every GitHub plan has required reviewers, so a push deploys only with DEPLOY_ON_PUSH.
    if: >-
      ${{ vars.DEPLOY_ENVIRONMENTS != '' && !cancelled() && (inputs.commit ||
      (github.event_name == 'push' && vars.DEPLOY_ON_PUSH == 'true' && needs.preview.result == 'success')) }}
    runs-on: ubuntu-24.04
    # The longest session of the deploy role.
    timeout-minutes: 240
    strategy:
      max-parallel: 1
      matrix:
        environment: >-
          ${{ fromJSON(inputs.environment && format('["{0}"]', inputs.environment) || vars.DEPLOY_ENVIRONMENTS) }}
    environment: ${{ matrix.environment }}
    concurrency:
      group: deploy-${{ matrix.environment }}
      cancel-in-progress: false
    permissions:
      contents: read
      id-token: write
    env:
      ENVIRONMENT: ${{ matrix.environment }}
      COMMIT: ${{ inputs.commit || github.sha }}
    defaults:
      run:
        working-directory: ${{ env.PROJECT }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - name: Check the commit
        run: test "$COMMIT" = "$GITHUB_SHA" || { echo "The branch is at $GITHUB_SHA, got $COMMIT; preview again"; exit 1; }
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
          role-duration-seconds: 14400
      - name: Deploy
        env:
          PULUMI_ACCESS_TOKEN: ${{ secrets.PULUMI_ACCESS_TOKEN }}
          PULUMI_CONFIG_PASSPHRASE: ${{ secrets.PULUMI_CONFIG_PASSPHRASE }}
          PGPASSWORD: ${{ secrets.PGPASSWORD }}
        # Previews first, so a change that a policy rejects creates nothing.
        run: npx palisade up "$ENVIRONMENT" --yes --non-interactive
