# The gate and a real Windows for every change; for a tag also the release. The logic is in .ci.
name: release

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: sudo --preserve-env=PATH env "PATH=$PATH" bash -c 'chown -R root . && bash .ci/run'

  pack:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: sudo apt-get update && sudo apt-get install -y rpm wixl
      - run: bash .ci/release "${TAG:-v$(node -p 'require("./deno.json").version')}" dist/release
        env:
          TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}
      - uses: actions/upload-artifact@v4
        with: { name: release, path: dist/release, retention-days: 3 }

  # It tests the very executable that is published.
  windows:
    needs: pack
    strategy:
      matrix: { system: [windows-2022, windows-2025] }
    runs-on: ${{ matrix.system }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/download-artifact@v4
        with: { name: release, path: dist/release }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: bash .ci/windows dist/release
        shell: bash

  release:
    if: github.ref_type == 'tag'
    needs: [gate, windows]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/download-artifact@v4
        with: { name: release, path: dist/release }
      - uses: actions/attest-build-provenance@v2
        with: { subject-checksums: dist/release/SHA256SUMS }
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes-file CHANGELOG.md dist/release/*
        env:
          GH_TOKEN: ${{ github.token }}
