# Checked with actionlint, but not yet run. See docs/internals/releasing.md.
name: Stage a release
on:
  workflow_dispatch:
    inputs:
      version:
        description: The revision of pom.xml without -SNAPSHOT, optionally with a suffix such as -rc1
        required: true
permissions:
  contents: read
defaults:
  run:
    shell: bash
env:
  VERSION: ${{ inputs.version }}

jobs:
  # This job uses no cache, so that no earlier run can change the release. The runner has Helm.
  stage:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      RELEASE_OWNER: ${{ vars.RELEASE_OWNER }}
      RELEASE_URL: ${{ vars.RELEASE_URL }}
      RELEASE_MAVEN_URL: ${{ vars.RELEASE_MAVEN_URL }}
      RELEASE_DOWNLOAD_URL: ${{ vars.RELEASE_DOWNLOAD_URL }}
      RELEASE_IMAGE: ${{ vars.RELEASE_IMAGE }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: sudo apt-get update && sudo apt-get install -y flit
      - run: ./dev release "$VERSION"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: unsigned-${{ inputs.version }}
          path: dist/target/release-${{ inputs.version }}
          compression-level: 0

  # Only this job has the key. It installs nothing, and runs only GitHub's own actions and one script.
  sign:
    needs: stage
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: unsigned-${{ inputs.version }}
          path: ${{ runner.temp }}/release
      - name: Sign
        env:
          RELEASE_KEY: ${{ vars.RELEASE_KEY }}
          SECRET_KEY: ${{ secrets.RELEASE_SECRET_KEY }}
          GNUPGHOME: ${{ runner.temp }}/gnupg
        run: |
          mkdir -m 700 "$GNUPGHOME"
          trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT
          printenv SECRET_KEY | gpg --batch --import
          dist/sign-release "$RUNNER_TEMP/release"
      - uses: actions/upload-artifact@v7
        with:
          name: release-${{ inputs.version }}
          path: ${{ runner.temp }}/release
          compression-level: 0

  check:
    needs: sign
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - uses: actions/download-artifact@v8
        with:
          name: release-${{ inputs.version }}
          path: ${{ runner.temp }}/release
      - run: sudo apt-get update && sudo apt-get install -y flit python3-pip python3-pytest python3-confluent-kafka
      - run: gpg --batch --import "$RUNNER_TEMP/release/KEYS.asc"
      - run: ./dev release check "$RUNNER_TEMP/release"
