# Runs the merge gate on Linux, and the README's test command on macOS.
name: test

on:
  push:
    branches: ["**"]
  pull_request:

permissions:
  contents: read

jobs:
  merge-gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      # The history tells the merge gate which files have changed.
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: ./.github/actions/tools
        with: {cache: maven}
      - run: sudo apt-get update && sudo apt-get install -y python3-aiohttp python3-build python3-setuptools python3-venv python3-wheel
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with: {init-shell: none}
      - run: .ci/run
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        if: failure()
        with: {name: reports-linux, path: "**/target/*-reports"}

  macos:
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: {persist-credentials: false}
      - uses: ./.github/actions/tools
        with: {cache: maven}
      - run: mvn -B -ntp verify
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        if: failure()
        with: {name: reports-macos, path: "**/target/*-reports"}
