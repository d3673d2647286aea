# Runs each part of .ci/run on Linux, and the tour on three systems, with the oldest supported Rust.
name: Tests
on:
  push: { branches: [main] }
  pull_request:
  workflow_dispatch:
permissions: { contents: read }
concurrency: { group: "tests-${{ github.ref }}", cancel-in-progress: true }
jobs:
  run:
    strategy:
      fail-fast: false
      matrix: { part: [lint, services, engines, blackbox, site, core, suite] }
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # The tests use Debian 12's etcd, z3 and Chromium. Ubuntu packages Chromium only as a snap.
      image: rust:1.95-bookworm
      # An init process reaps the orphans of killed tests, and Chromium needs the shared memory.
      options: --init --shm-size 1g
    steps:
      - uses: actions/checkout@v5
      # Debian 12's Go and Node.js are too old for the bridge and for ESLint.
      - uses: actions/setup-go@v6
        with: { go-version: "1.26", cache: false }
      - uses: actions/setup-node@v5
        with: { node-version: "24" }
      # The checkout belongs to the host's user, and `go build` asks Git for its revision.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run ${{ matrix.part }}
  tour:
    strategy:
      fail-fast: false
      matrix: { os: [ubuntu-latest, macos-latest, windows-latest] }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - run: rustup toolchain install 1.95 --profile minimal --no-self-update
      - run: cargo +1.95 --locked tour
