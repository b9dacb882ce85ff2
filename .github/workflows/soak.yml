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
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: ./.github/actions/debian
      - uses: actions/cache/restore@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        with:
          path: qa/checks/soak-results.tsv
          key: soak-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: soak-
      - run: .ci/soak --scale 5 240
        timeout-minutes: 330
      - uses: actions/cache/save@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        if: always()
        with:
          path: qa/checks/soak-results.tsv
          key: soak-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        if: always()
        with:
          name: soak
          path: |
            qa/checks/soak-results.tsv
            target/soak
            target/fuzz/*/*.*
