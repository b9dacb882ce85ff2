# Runs the soak every night. A cache carries its results from one run to the next, so that the oldest steps run first.
name: soak

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency: soak

jobs:
  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    # Network namespaces and small file systems need a privileged root.
    # The checks of third-party clients expect the versions in Debian 12, which is also the oldest system for the packages.
    container: {image: "buildpack-deps:bookworm", options: --privileged --init}
    steps:
      # The upgrade test builds an earlier commit.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: ./.github/actions/debian
      - uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: .ci/soak-results.tsv
          key: soak-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: soak-
      - run: .ci/soak --scale 5 240
        timeout-minutes: 330
      - uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        if: always()
        with:
          path: .ci/soak-results.tsv
          key: soak-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: always()
        with:
          name: soak
          include-hidden-files: true
          path: |
            .ci/soak-results.tsv
            target/soak
            target/fuzz/*/*.*
