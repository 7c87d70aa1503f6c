# For a hosted CI. See docs/internals/RELEASING.md for what has run.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # .ci/run installs Debian's packages, and its tests mount disks and make namespaces.
    container:
      image: golang:1.26-bookworm
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # tests build the released commits
      - run: |
          git config --global --add safe.directory '*'
          apt-get update -qq && apt-get install -y -qq bzip2
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
      - run: make test SLOW=run
      - if: ${{ !cancelled() }}
        run: go run ./sdk/conformance --sdk go,java,typescript
        env:
          SDKS: required

  windows:
    runs-on: windows-2025
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      # Only tests that pass under Wine: TestWindows in internal/testing/e2e reads this step, and runs it there.
      # Go can't open a UDP socket in Wine, which the skipped test needs.
      - name: tests that pass under Wine
        run: >-
          go test -short -skip '^TestPriorityLastsUntilTheAnswers$'
          muster/internal/machine muster/internal/private muster/engine/front
