# Every night, the long random searches with new seeds; every week, all labs. The logic is in .ci.
name: search

on:
  schedule:
    - cron: "17 1 * * *"
    - cron: "17 9 * * 6"
  workflow_dispatch:
    inputs:
      seed:
        description: The first seed; default is a new one

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      script: ${{ steps.list.outputs.script }}
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - id: list
        env:
          SCRIPT: ${{ github.event.schedule == '17 9 * * 6' && '.ci/labs' || '.ci/search' }}
        run: |
          suites=$(bash "$SCRIPT" --list | cut -d ' ' -f 1 | jq -cnR '[inputs]')
          printf 'script=%s\nsuites=%s\n' "$SCRIPT" "$suites" >>"$GITHUB_OUTPUT"

  # Each suite has a machine of its own, because many of them measure time.
  suite:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 340
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - uses: mamba-org/setup-micromamba@v2
        with: { environment-name: labs, create-args: gcc=16 python=3.15 }
      - run: sudo apt-get update && sudo apt-get install -y debian-archive-keyring
      - env:
          SCRIPT: ${{ needs.list.outputs.script }}
          SUITE: ${{ matrix.suite }}
          SEED: ${{ inputs.seed }}
        # A login shell has the programs of that environment in its path.
        shell: bash -el {0}
        run: |
          sudo chown -R root .
          sudo env "PATH=$PATH" bash "$SCRIPT" "$SUITE" ${SEED:+"$SEED"}
