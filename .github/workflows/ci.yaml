# Runs each part of `tests/run --all` as a job of its own. docs/internals/testing.md describes the parts.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: ${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The lab and the package tests create namespaces and TUN devices.
      options: --privileged --init --shm-size 2g
    strategy:
      fail-fast: false
      matrix:
        part: [release, lint, packages, asan-ubsan, simulation, debian]
    env:
      CCACHE_DIR: /var/cache/ccache
      CCACHE_MAXSIZE: 1G
    steps:
      # Without git, the checkout is an archive, and the linters find no files.
      - name: Install git
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v4
        with:
          # Package versions count commits, and clang-tidy compares with an earlier commit.
          fetch-depth: 0
          persist-credentials: false
      - name: Trust the checkout
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache@v4
        with:
          path: /var/cache/ccache
          key: ccache-${{ matrix.part }}-${{ github.sha }}
          restore-keys: ccache-${{ matrix.part }}-
      - name: Test
        run: tests/run --part ${{ matrix.part }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: logs-${{ matrix.part }}
          path: build/logs
