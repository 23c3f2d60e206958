name: CI

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  part:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      image: node:26-bookworm
      # The tests make network namespaces and mounts, and kill processes that have children.
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        part:
          - gate
          - test
          - virtual
          - node
          - sim
          - browser
          - faults
          - cluster
          - drills
          - databases
          - brokers
          - deploy
          - sdk
          - upgrades
          - oldest
          - newest
    steps:
      - uses: actions/checkout@v7
        with:
          # Earlier releases are tested from git.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/cache@v6
        with:
          path: |
            ~/.cache/orrery-ci
            /opt/orrery-ci
          key: programs-${{ matrix.part }}-${{ hashFiles('.ci/run') }}
      - name: Let git trust the clone
        run: chown -R root:root .
      - run: .ci/run ${{ matrix.part }}
