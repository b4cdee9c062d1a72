name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  debian:
    uses: ./.github/workflows/tests.yml

  verify:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - run: mvn --batch-mode --no-transfer-progress verify

  # Runs the README's commands as a new user would. Unlike .ci/cluster-tests, this uses the Dockerfiles' base images.
  readme:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
      - run: bin/rafthttp demo
      - run: bin/rafthttp-example library
      - run: docker compose up --detach
      - name: Write through one node, and read from another
        run: |
          retry=(--fail --silent --show-error --retry 60 --retry-delay 1 --retry-all-errors)
          curl "${retry[@]}" -L -X PUT -d hello http://127.0.0.1:8081/kv/greeting
          test "$(curl "${retry[@]}" http://127.0.0.1:8083/kv/greeting)" = hello
      - if: failure()
        run: docker compose logs
      - run: docker compose down
      - run: bin/rafthttp-cluster --cluster kv --scenario partition
