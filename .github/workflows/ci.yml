# Checked with actionlint, but not yet run. See docs/internals/releasing.md.
name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
defaults:
  run:
    shell: bash

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # A skipped test fails the gate here. The tests need Debian's packages, and create namespaces.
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
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: reports-gate
          path: '*/target/*-reports'

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: docker build --tag tidelog .
      - name: Produce and consume a record
        timeout-minutes: 3
        run: |
          docker run --detach --name broker tidelog
          until [ "$(docker inspect --format '{{.State.Health.Status}}' broker)" = healthy ]; do sleep 1; done
          echo hello | docker exec --interactive broker tidelog produce greetings
          [ "$(docker exec broker tidelog consume greetings --exit-at-end)" = hello ]
      - if: failure()
        run: docker logs broker

  embedded:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
        with:
          cache: maven
      - run: mvn -B -ntp install -pl junit,storage -am -Dmaven.test.skip
      - run: for pom in examples/*/pom.xml; do mvn -B -ntp -f "$pom" test; done
