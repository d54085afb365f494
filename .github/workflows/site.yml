# Checked with actionlint, but not yet run. See docs/internals/releasing.md.
name: Publish the site
on:
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: site
defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - id: pages
        uses: actions/configure-pages@v6
      - run: ./dev docs
        env:
          SITE_BASE: ${{ steps.pages.outputs.base_path }}
          SITE_SOURCES: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.sha }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: site/target/html

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
