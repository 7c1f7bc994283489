# Attaches the package to a GitHub release. Before you push the tag, follow dev/README.md: .ci/long needs root.
name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

jobs:
  repository:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: read
    outputs:
      name: ${{ steps.name.outputs.name }}
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - id: name
        run: |
          if .github/is-team-clone.sh; then exit 0; fi
          echo name=palisade >>"$GITHUB_OUTPUT"

  pack:
    needs: repository
    if: ${{ needs.repository.outputs.name != '' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
          # The check reads the tags of earlier releases.
          fetch-depth: 0
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 24
          package-manager-cache: false
      - run: npm run release-check -- --tag "$GITHUB_REF_NAME"
      - run: .ci/run test check environments commands
      - run: .ci/long slow
      - run: npm pack
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: package
          path: palisade-*.tgz
          if-no-files-found: error

  # A job of its own, so that no dependency runs with permission to write.
  publish:
    needs: pack
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: package
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" palisade-*.tgz --verify-tag \
            --notes "Read $GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md before you upgrade."
