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
    # The checks of third-party clients expect the versions in Debian 12, which is also the oldest system for the packages.
    container: {image: "buildpack-deps:bookworm", options: --privileged --init}
    steps:
      # The upgrade test builds an earlier commit.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: ./.github/actions/debian
      - name: Compare the versions with the tag
        run: distribution/release "${GITHUB_REF_NAME#v}" --check
      - run: .ci/release
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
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
