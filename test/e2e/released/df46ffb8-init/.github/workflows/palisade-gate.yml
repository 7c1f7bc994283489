# Evaluates the policies for every Pulumi.<environment>.yaml, and comments on what a pull request changes.
# Needs no setup and no AWS credentials: node_modules/palisade/docs/guides/pull-requests.md
name: Palisade gate

on: pull_request

permissions: {}

concurrency:
  group: ${{ github.workflow }}-${{ github.event.pull_request.number }}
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
    defaults:
      run:
        working-directory: ${{ env.PROJECT }}
    steps:
      # GitHub checks out the pull request merged into its base branch, so HEAD^ is the base.
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 2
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
      - name: Gate
        env:
          PALISADE_COMMIT: ${{ github.event.pull_request.head.sha }}
        run: npx palisade gate --all --against HEAD^ --reports "$RUNNER_TEMP/reports"
      - name: Summary
        if: ${{ !cancelled() }}
        run: cat "$RUNNER_TEMP/reports/all.md" >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: ${{ !cancelled() }}
        with:
          name: palisade-reports
          path: ${{ runner.temp }}/reports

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
        # Also without a report, so that the result of an earlier push doesn't stay.
        if: ${{ !cancelled() }}
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          NUMBER: ${{ github.event.pull_request.number }}
        run: |
          # All workflows comment as one user, so the first line tells whose comment it is.
          export MARK="<!-- Palisade gate of $PROJECT -->"
          { echo "$MARK"; cat reports/all.md || echo "### Palisade **did not run**: see the log of the gate"; } > comment.md
          ours='.[] | select(.user.login == "github-actions[bot]" and (.body | startswith(env.MARK))) | .id'
          id=$(gh api --paginate "repos/$GH_REPO/issues/$NUMBER/comments" --jq "$ours" | tail -n 1)
          if [ -n "$id" ]; then gh api --method PATCH "repos/$GH_REPO/issues/comments/$id" -F body=@comment.md --silent
          else gh pr comment "$NUMBER" --body-file comment.md; fi
      - uses: github/codeql-action/upload-sarif@e4fba868fa4b1b91e1fdab776edc8cfbe6e9fb81 # v4.37.3
        # In a private repository, code scanning needs a license.
        if: >-
          ${{ !cancelled() && hashFiles('reports/all.sarif') != ''
          && (!github.event.repository.private || vars.CODE_SCANNING == 'true') }}
        with:
          sarif_file: reports/all.sarif
