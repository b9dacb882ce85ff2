# A tag such as v1.2.0 runs the release gate, builds the release, and attaches its files to a draft. A maintainer publishes that draft.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  release-gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # Network namespaces and small file systems need a privileged root.
    container: {image: "buildpack-deps:bookworm", options: --privileged --init}
    steps:
      # The upgrade test builds an earlier commit.
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: ./.github/actions/debian
      - name: Compare the versions with the tag
        run: distribution/release "${GITHUB_REF_NAME#v}" --check
      - run: .ci/release
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        if: failure()
        with: {name: release-gate, path: target/release-gate}

  dependencies:
    uses: ./.github/workflows/dependencies.yml

  release:
    needs: [release-gate, dependencies]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {persist-credentials: false}
      - uses: ./.github/actions/tools
      - name: Install Python's build tools
        run: sudo apt-get update && sudo apt-get install -y python3-build python3-setuptools python3-wheel
      - name: Build
        run: distribution/release "${GITHUB_REF_NAME#v}"
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
          IS_CANDIDATE: ${{ contains(github.ref_name, '-') }}
        run: >
          gh release create "$GITHUB_REF_NAME" target/release/*
          --verify-tag --draft --prerelease="$IS_CANDIDATE" --notes-file target/release/CHANGELOG.md
