# Opens a pull request with the new patches of each environment every week, and deploys nothing. Does nothing until the
# repository variable PATCH_ENVIRONMENTS is set, as in ["staging", "prod"].
# Setup: node_modules/palisade/docs/guides/pull-requests.md
name: Palisade patches

on:
  schedule:
    - cron: "43 4 * * 1"
  workflow_dispatch:

permissions: {}

concurrency: palisade-patches

env:
  # The folder of Pulumi.yaml in the repository.
  PROJECT: "."
  # npx must never download a package that the lockfile doesn't name.
  npm_config_yes: "false"

jobs:
  # Runs the project's code, so it may only read.
  find:
    name: Find patches
    # A manual run on another branch would put that branch's commits into the pull request.
    if: >-
      ${{ vars.PATCH_ENVIRONMENTS != '' &&
      (github.event_name == 'schedule' ||
      github.ref == format('refs/heads/{0}', github.event.repository.default_branch)) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        environment: ${{ fromJSON(vars.PATCH_ENVIRONMENTS) }}
    # Has the variables of a role that may only call ec2:DescribeImages. Without that role, no AMI is looked up.
    environment: ${{ matrix.environment }}-patches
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
      # Only the packs in policy/packs.yaml need Pulumi.
      - uses: pulumi/actions@8e5e406f4007fca908480587cb9893c07090f58d # v7.0.0
        with:
          pulumi-version: 3.280.0
      - uses: aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c # v6.2.3
        if: ${{ vars.PATCH_ROLE_ARN != '' }}
        with:
          role-to-assume: ${{ vars.PATCH_ROLE_ARN }}
          aws-region: ${{ vars.AWS_REGION }}
          role-duration-seconds: 3600
      - name: Write the patches, and let the gate explain them
        env:
          LOOKUP: ${{ vars.PATCH_ROLE_ARN != '' && '--skip-cluster' || '--offline' }}
        # GitHub starts no workflow by itself for a pull request that a workflow has opened, so the gate runs here too.
        run: |
          set -o pipefail
          file=Pulumi.$ENVIRONMENT.yaml
          out=$RUNNER_TEMP/patches
          mkdir -p "$out"
          npx palisade upgrade "$ENVIRONMENT" --check-upstream "$LOOKUP" | tee "$out/upgrade.txt"
          if git diff --quiet -- "$file"; then exit 0; fi
          cp "$file" "$out/stack.yaml"
          # A patch that fails the gate gets its pull request too, which then says why.
          npx palisade gate "$ENVIRONMENT" --against HEAD --reports "$RUNNER_TEMP/reports" || true
          cp "$RUNNER_TEMP/reports/$ENVIRONMENT.md" "$out/gate.md"
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: palisade-patches-${{ matrix.environment }}
          path: ${{ runner.temp }}/patches

  # May write, so it runs no code of the repository, and commits only the stack file.
  propose:
    name: Open the pull request
    needs: find
    # One environment's failure doesn't delay the patches of the others.
    if: >-
      ${{ vars.PATCH_ENVIRONMENTS != '' && !cancelled() &&
      (github.event_name == 'schedule' ||
      github.ref == format('refs/heads/{0}', github.event.repository.default_branch)) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    strategy:
      fail-fast: false
      matrix:
        environment: ${{ fromJSON(vars.PATCH_ENVIRONMENTS) }}
    permissions:
      contents: write
      pull-requests: write
    env:
      ENVIRONMENT: ${{ matrix.environment }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: palisade-patches-${{ matrix.environment }}
          path: ${{ runner.temp }}/patches
      - name: Open a pull request, or update the open one
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          out=$RUNNER_TEMP/patches
          [ -f "$out/stack.yaml" ] || { echo "$ENVIRONMENT has no new patches"; exit 0; }
          file=$PROJECT/Pulumi.$ENVIRONMENT.yaml
          branch=palisade/patches-$ENVIRONMENT
          title="Patch $ENVIRONMENT"
          body=$RUNNER_TEMP/body.md
          cat "$out/stack.yaml" > "$file"
          git -c user.name='github-actions[bot]' -c user.email='41898282+github-actions[bot]@users.noreply.github.com' \
            commit --message "$title" -- "$file"
          gh auth setup-git
          git push --force origin "HEAD:refs/heads/$branch"
          {
            printf 'Select **Approve workflows to run** to start the checks. Each weekly run overwrites this branch.\n\n'
            # The gate's report leaves this much of GitHub's limit for a description.
            sed 's/^/    /' "$out/upgrade.txt" | head -c 5000
            echo
            cat "$out/gate.md"
          } > "$body"
          # With the owner in the filter, a fork's branch of the same name doesn't match.
          number=$(gh api "repos/$GH_REPO/pulls?head=${GH_REPO%/*}:$branch" --jq '.[0].number // empty')
          if [ -n "$number" ]; then gh api --method PATCH "repos/$GH_REPO/pulls/$number" -F "body=@$body" --silent
          else gh pr create --base "$GITHUB_REF_NAME" --head "$branch" --title "$title" --body-file "$body"; fi
