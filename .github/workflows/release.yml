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

jobs:
  stage:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    environment: release
    env:
      VERSION: ${{ inputs.version }}
      RELEASE_KEY: ${{ vars.RELEASE_KEY }}
      RELEASE_OWNER: ${{ vars.RELEASE_OWNER }}
      RELEASE_URL: ${{ vars.RELEASE_URL }}
      RELEASE_MAVEN_URL: ${{ vars.RELEASE_MAVEN_URL }}
      RELEASE_DOWNLOAD_URL: ${{ vars.RELEASE_DOWNLOAD_URL }}
      RELEASE_IMAGE: ${{ vars.RELEASE_IMAGE }}
    # This job has the key, so it uses no cache and only GitHub's own actions. The runner has Helm.
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - name: Import the signing key
        if: env.RELEASE_KEY != ''
        env:
          SECRET_KEY: ${{ secrets.RELEASE_SECRET_KEY }}
        run: printenv SECRET_KEY | gpg --batch --import
      - run: sudo apt-get update && sudo apt-get install -y flit python3-pip python3-pytest
      - run: ./dev release "$VERSION"
      - run: ./dev release check "dist/target/release-$VERSION"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: release-${{ inputs.version }}
          path: dist/target/release-${{ inputs.version }}
          compression-level: 0
