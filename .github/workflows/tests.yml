# Runs .ci/run as it runs on a developer's machine: on Debian, as root.
name: Tests on Debian

on:
  workflow_call:
    inputs:
      part:
        description: A part of .ci/run full. Empty for the tests of every change.
        type: string
        default: ""

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # The tests make network namespaces and start a dockerd, whose data cannot lie on an overlay file system.
      options: --privileged --init --volume /tmp
    steps:
      - name: Install what the actions need
        run: apt-get -qq update && apt-get -qq install -y git ca-certificates bzip2
      - uses: actions/checkout@v7
        with:
          # The API check and the rolling upgrade build earlier commits from the history.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Run the tests
        env:
          PART: ${{ inputs.part }}
        run: |
          git config --global safe.directory "$PWD"
          .ci/run ${PART:+full --long "$PART"}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: reports-${{ inputs.part || 'ci' }}
          path: "**/target/*-reports"
