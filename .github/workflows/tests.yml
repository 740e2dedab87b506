name: Tests

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "43 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: tests-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  # The runner is Ubuntu, so its apt configuration names no Debian mirror.
  KEELSON_DEBIAN_MIRROR: ${{ vars.KEELSON_DEBIAN_MIRROR }}
  KEELSON_SOURCES: path,cache,conda-forge,pypi,build

jobs:
  test:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: sudo --preserve-env=CI,KEELSON_DEBIAN_MIRROR,KEELSON_SOURCES,KEELSON_CACHE env "PATH=$PATH" npm test

  long:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # Some tests run earlier commits.
          fetch-depth: 0
      - uses: ./.github/actions/prepare
      - name: Run one shard
        run: >-
          sudo --preserve-env=CI,KEELSON_DEBIAN_MIRROR,KEELSON_SOURCES,KEELSON_CACHE env "PATH=$PATH"
          npm run test:long -- --shard ${{ matrix.shard }}/${{ strategy.job-total }} --minutes 280
