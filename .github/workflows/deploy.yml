# What is on main becomes what runs, once somebody has approved it. docs/guides/pull-requests.md says how to set it up.
name: Deploy

on:
  push:
    branches: [main]
  workflow_dispatch:
    inputs:
      environment:
        description: One environment alone
        type: choice
        options: [staging, prod]
        required: true

permissions: {}

jobs:
  deploy:
    name: Deploy ${{ matrix.environment }}
    runs-on: ubuntu-24.04
    # The session of the role ends after an hour.
    timeout-minutes: 60
    strategy:
      # Production follows staging, and only where that went well.
      max-parallel: 1
      matrix:
        environment: ${{ fromJSON(inputs.environment && format('["{0}"]', inputs.environment) || '["staging","prod"]') }}
    # Its reviewers approve, and the role trusts runs in it alone.
    environment: ${{ matrix.environment }}
    # Never two at a time, and none is cut short: a waiting one gives way to a newer one.
    concurrency:
      group: deploy-${{ matrix.environment }}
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
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
          cache: npm
      - name: Compile the policy pack
        run: npm run policy
      - uses: pulumi/actions@8e5e406f4007fca908480587cb9893c07090f58d # v7.0.0
        with:
          pulumi-version: 3.259.0
      - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        with:
          role-to-assume: ${{ vars.DEPLOY_ROLE_ARN }}
          aws-region: ${{ vars.AWS_REGION }}
          role-duration-seconds: 3600
      - name: Up
        # It previews first, and the pack is asked about the whole stack then: a run that a policy refuses makes nothing.
        run: >-
          pulumi up --stack "$ENVIRONMENT" --non-interactive --yes
          --policy-pack policy --policy-pack-config "policy/config/$ENVIRONMENT.json"
