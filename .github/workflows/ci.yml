# actionlint checks this workflow in .ci/run, but it has not yet run on GitHub.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 5 * * 1" # vulnerabilities are also published while the code stays the same
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include: # together, the stages of the default run; lab/suites/ci checks that
          - name: static
            stages: gofmt scripts python javascript generated vet lint
          - name: tests
            stages: demo test slow speed
          - name: simulator
            stages: seeds sim planted
          - name: processes
            stages: e2e compat upgrade
          - name: interfaces
            stages: sdk clients postgres console
          - name: race
            stages: precompile race
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: python:3.15-bookworm # .ci/run installs Debian's packages, and setup-python has no builds for Debian
      options: --init --shm-size 1g
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the compatibility tests build the last release
          persist-credentials: false
      - name: Trust the checkout, which belongs to another user
        run: git config --system --add safe.directory '*'
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - uses: actions/cache@v6
        with:
          path: |
            ~/go/pkg/mod
            ~/.cache/go-build
            ~/.cache/raftbank-ci
            ~/.cache/staticcheck
          # A saved cache never changes, so each commit saves its own, starting from the newest.
          key: ci-${{ matrix.name }}-${{ hashFiles('go.sum') }}-${{ github.sha }}
          restore-keys: ci-${{ matrix.name }}-${{ hashFiles('go.sum') }}-
      - run: .ci/run --allow-skips tools ${{ matrix.stages }} untouched

  laptops:
    name: ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
      - run: go run ./cmd/raftbank demo
      - run: go test -short ./...
        env:
          SLOW_TESTS: "1"
      - run: go test -tags laptop -timeout 20m ./lab/suites/laptop

  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.10.0 ./...
