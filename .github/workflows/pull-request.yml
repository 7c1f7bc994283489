# What a pull request changes, and what stands against it: no account, no credential. docs/guides/pull-requests.md says how to set it up.
name: Pull request

on: pull_request

permissions: {}

concurrency:
  group: pull-request-${{ github.event.pull_request.number }}
  cancel-in-progress: true

jobs:
  # Runs what the pull request brings, a stranger's too: it may read the repository, and nothing else.
  gate:
    name: Gate (${{ matrix.environment }})
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
    strategy:
      fail-fast: false
      matrix:
        environment: [staging, prod]
    env:
      ENVIRONMENT: ${{ matrix.environment }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          ref: ${{ github.event.pull_request.base.sha }}
          path: .palisade/base
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
          cache: npm
      - name: Judge the target branch
        # Findings that it has are known ones then; one that cannot be judged leaves no file, and the pull request is judged alone.
        continue-on-error: true
        run: npm --prefix .palisade/base run gate -- "$ENVIRONMENT" --format json --out .palisade/before.json
      - name: Judge the pull request
        run: |
          if [ -f .palisade/before.json ]; then set -- --baseline .palisade/before.json; fi
          npm run gate -- "$ENVIRONMENT" "$@" --reports .palisade/reports
      - name: Show what changes
        # What could not be judged has no report: the comment would leave it out, or keep what it said of an earlier push.
        if: ${{ !cancelled() }}
        run: |
          report=.palisade/reports/$ENVIRONMENT.md
          if [ ! -f "$report" ]; then
            mkdir -p .palisade/reports
            printf '### Palisade: %s **could not be judged**\n\nThe log of its gate says why.\n' "$ENVIRONMENT" > "$report"
          fi
          cat "$report" >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: ${{ !cancelled() }}
        with:
          name: reports-${{ matrix.environment }}
          path: .palisade/reports
          include-hidden-files: true

  # May write, so it runs nothing of the repository. A fork's token may only read: there the summary of each gate says the same.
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
          pattern: reports-*
          path: reports
          merge-multiple: true
      - name: Comment
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          NUMBER: ${{ github.event.pull_request.number }}
        run: cat reports/*.md | gh pr comment "$NUMBER" --edit-last --create-if-none --body-file -
      - uses: github/codeql-action/upload-sarif@e4fba868fa4b1b91e1fdab776edc8cfbe6e9fb81 # v4.37.3
        # What could not be judged has none.
        if: ${{ !cancelled() && hashFiles('reports/*.sarif') != '' }}
        with:
          sarif_file: reports
