# Scans the libraries for published vulnerabilities: every day, when a pom changes, and before a release.
name: dependencies

on:
  schedule:
    - cron: "43 5 * * *"
  pull_request:
    paths: ["**/pom.xml", "console/src/main/vendor/**"]
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  scan:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {persist-credentials: false}
      - uses: ./.github/actions/tools
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with: {init-shell: none}
      - run: distribution/scan
