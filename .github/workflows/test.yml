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
      - uses: actions/checkout@v5
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25", cache: maven}
      - run: .ci/run
      - uses: actions/upload-artifact@v4
        if: failure()
        with: {name: reports-linux, path: "**/target/*-reports"}

  macos:
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: "25", cache: maven}
      - run: mvn -B -ntp verify
      - uses: actions/upload-artifact@v4
        if: failure()
        with: {name: reports-macos, path: "**/target/*-reports"}
