# Checked with actionlint, but not yet run. See docs/internals/releasing.md.
name: Long tests and new seeds
on:
  schedule:
    - cron: '17 2 * * 6'
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash

jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        part: [tests, seeds]
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    # As for the gate.
    container:
      image: debian:12
      options: --privileged --init --shm-size=2g
    env:
      LANG: C.UTF-8
    steps:
      - run: |
          apt-get update
          apt-get install -y ca-certificates curl git libatomic1 procps
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # Some tests build earlier releases.
          persist-credentials: false
      - uses: ./.github/actions/tools
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - if: matrix.part == 'tests'
        run: ./dev test long
      # Each run has its own seeds.
      - if: matrix.part == 'seeds'
        run: ./dev sim 20000 "$((1000000000 + GITHUB_RUN_NUMBER * 20000))"
      - if: failure() || cancelled()
        uses: actions/upload-artifact@v7
        with:
          name: reports-${{ matrix.part }}
          path: |
            */target/*-reports
            target/long
            target/sim
