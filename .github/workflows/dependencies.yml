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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: ./.github/actions/tools
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with: {init-shell: none}
      - run: distribution/scan
