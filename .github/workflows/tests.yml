name: Tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

# A pull request's newest run replaces its older ones. Each push has its own group, so that none is dropped.
concurrency:
  group: tests-${{ github.workflow }}-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: npm test

  e2e:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      # The runner is Ubuntu, so its apt configuration names no Debian mirror.
      KEELSON_DEBIAN_MIRROR: ${{ vars.KEELSON_DEBIAN_MIRROR }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: sudo --preserve-env=CI,KEELSON_DEBIAN_MIRROR,KEELSON_SOURCES,KEELSON_CACHE env "PATH=$PATH" npm run test:e2e

  # As a user without root, with the official base image, binaries and images.
  docker:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    env:
      KEELSON_MACHINE_DRIVER: docker
      KEELSON_SOURCES: cache,download
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: sh scripts/with-node.sh node_modules/mocha/bin/mocha.js --no-config test/contracts/container-machines.ts
      - run: npm start -- --verbose
      - name: Repair the clusters after a stop
        run: docker ps --quiet | xargs docker stop && npm start -- --verbose
      - run: npm run stop
      - name: Check that nothing is left
        run: |
          test -z "$(docker ps --all --quiet)$(docker volume ls --quiet)$(docker network ls --quiet --filter type=custom)"
