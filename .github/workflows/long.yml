# Runs each part of .ci/long in a job of its own, because a job may take at most six hours.
name: Long suites

on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:
    inputs:
      seed:
        description: PALISADE_SEED of the run to repeat. By default, each part gets a new seed
        required: false

permissions: {}

env:
  # npx must never download a package that the lockfile doesn't name.
  npm_config_yes: "false"

jobs:
  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: read
    outputs:
      list: ${{ steps.list.outputs.list }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - id: list
        run: |
          if .github/is-team-clone.sh; then exit 0; fi
          list=$(.ci/long --list)
          echo "list=$list" >>"$GITHUB_OUTPUT"

  # This job fails 60 days before the samples' versions lose their support. The tests can't, because their day is fixed.
  support:
    needs: parts
    if: ${{ needs.parts.outputs.list != '' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - name: Evaluate the samples 60 days ahead
        run: |
          PALISADE_SUPPORT_DATE=$(date --utc --date='+60 days' +%F)
          export PALISADE_SUPPORT_DATE
          npx palisade gate staging
          npx palisade gate prod

  # This job opens an issue for each newer version of a chart or of Talos. A closed issue isn't opened again.
  pins:
    needs: parts
    if: ${{ needs.parts.outputs.list != '' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
      issues: write
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - name: List the updates
        run: npm run refresh --silent -- pins >"$RUNNER_TEMP/updates"
      - name: Open an issue for each new one
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh issue list --state all --app github-actions --limit 1000 --json title --jq '.[].title' >"$RUNNER_TEMP/known"
          while read -r title; do
            grep -qxF "$title" "$RUNNER_TEMP/known" ||
              gh issue create --title "$title" --body 'See "Update a dependency" in dev/README.md.' </dev/null
          done <"$RUNNER_TEMP/updates"

  long:
    needs: parts
    if: ${{ needs.parts.outputs.list != '' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    permissions:
      contents: read
    strategy:
      fail-fast: false
      matrix:
        include: ${{ fromJSON(needs.parts.outputs.list) }}
    # The lab needs root and Debian 12. It gets root on the runner too, so use only disposable runners.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init --cgroupns=host
      volumes:
        # Loop devices that the tests create must appear in the container.
        - /dev:/dev
        - /usr/local/lib/android:/unused/android
        - /usr/share/dotnet:/unused/dotnet
    steps:
      - name: Free disk space for the Go builds
        run: find /unused -mindepth 2 -delete
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
          # Some suites run the code of earlier releases.
          fetch-depth: 0
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - run: .github/prepare-container.sh
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - name: Install QEMU
        if: ${{ matrix.needs == 'qemu' }}
        run: apt-get install -y --no-install-recommends qemu-system-x86 squashfs-tools dnsmasq-base gdisk cpio kmod binutils
      - name: Install Fluent Bit and kube-bench
        if: ${{ matrix.needs == 'agents' }}
        run: |
          .github/install-agents.sh /opt/agents
          echo PALISADE_AGENTS=/opt/agents >>"$GITHUB_ENV"
      - uses: pulumi/actions@8e5e406f4007fca908480587cb9893c07090f58d # v7.0.0
        if: ${{ matrix.needs == 'pulumi' }}
        with:
          pulumi-version: 3.280.0
      - name: Install Pulumi's plugins
        if: ${{ matrix.needs == 'pulumi' }}
        run: |
          for name in aws random tls; do
            version=$(jq -er --arg name "@pulumi/$name" '.dependencies[$name]' package.json)
            pulumi plugin install resource "$name" "$version"
          done
      # Only for these parts, because test:lab then builds every add-on.
      - name: Allow real Cilium
        if: ${{ matrix.needs == 'privileges' }}
        run: echo PALISADE_LAB_PRIVILEGED=1 >>"$GITHUB_ENV"
      - name: Run the part
        env:
          PART: ${{ matrix.part }}
          PALISADE_SEED: ${{ github.event.inputs.seed }}
        run: .ci/long "$PART"
