# The two tiers of .ci/run, side by side.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        # A test in xtask/src/check/mod.rs reads these lines: every step, crate and file must be in exactly one.
        shard:
          - cargo xtask test
          - cargo xtask test --rest --only install,build,size,released,fmt,lint,web,unit,sdk,clippy
          - cargo xtask test --rest --only install,build,e2e,solo --slice 1/3
          - cargo xtask test --rest --only install,build,e2e,solo --slice 2/3
          - cargo xtask test --rest --only install,build,e2e,solo --slice 3/3
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # Ubuntu has its browsers only as snaps.
      image: rust:1.100-bookworm
      # The tests make network namespaces, mount disks, kill parents of processes, and keep files in /dev/shm.
      options: --privileged --init --shm-size=4g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # Git and Firefox refuse folders of the runner's user.
      - run: chown -R root:root . "$HOME" && rustup component add clippy rustfmt
      - run: ${{ matrix.shard }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ strategy.job-index }}-${{ github.run_attempt }}
          path: |
            target/test-logs
            tests/out
          retention-days: 7
