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
    container: {image: "buildpack-deps:bookworm", options: --privileged --init}
    steps:
      # The upgrade test builds an earlier commit.
      - uses: actions/checkout@v5
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: ./.github/actions/debian
      - uses: actions/cache/restore@v4
        with:
          path: qa/checks/soak-results.tsv
          key: soak-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: soak-
      - run: .ci/soak --scale 5 240
        timeout-minutes: 330
      - uses: actions/cache/save@v4
        if: always()
        with:
          path: qa/checks/soak-results.tsv
          key: soak-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: soak
          path: |
            qa/checks/soak-results.tsv
            target/soak
