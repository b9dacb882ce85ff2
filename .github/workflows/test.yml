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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: ./.github/actions/tools
        with: {cache: maven}
      - run: sudo apt-get update && sudo apt-get install -y python3-aiohttp python3-build python3-setuptools python3-venv python3-wheel
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with: {init-shell: none}
      - run: .ci/run
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: failure()
        with: {name: reports-linux, path: "**/target/*-reports"}

  macos:
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: ./.github/actions/tools
        with: {cache: maven}
      - run: mvn -B -ntp verify
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        if: failure()
        with: {name: reports-macos, path: "**/target/*-reports"}
