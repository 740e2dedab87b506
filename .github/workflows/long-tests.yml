# This is a separate workflow, because GitHub disables one with a schedule after 60 days without activity.
name: Long tests

on:
  schedule:
    - cron: "43 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency: long-tests-${{ github.ref }}

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    env:
      KEELSON_DEBIAN_MIRROR: ${{ vars.KEELSON_DEBIAN_MIRROR }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: ./.github/actions/prepare
        with:
          cache-name: gate
      - run: sudo --preserve-env=CI,KEELSON_DEBIAN_MIRROR,KEELSON_SOURCES,KEELSON_CACHE env "PATH=$PATH" npm run test:gate

  long:
    runs-on: ubuntu-24.04
    # A shard has no --minutes, so that it fails instead of leaving out the same files every night.
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    env:
      # The runner is Ubuntu, so its apt configuration names no Debian mirror.
      KEELSON_DEBIAN_MIRROR: ${{ vars.KEELSON_DEBIAN_MIRROR }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # Some tests run earlier commits.
          fetch-depth: 0
      - uses: ./.github/actions/prepare
        with:
          cache-name: shard-${{ matrix.shard }}
      - name: Free port 22 for the emulated cloud machines
        run: sudo systemctl stop ssh.socket ssh.service
      - name: Install the emulation of AWS
        run: pipx install "moto[server]"
      # The files that are left out take Debian packages from the computer's own apt sources.
      - name: Run one shard
        run: >-
          sudo --preserve-env=CI,KEELSON_DEBIAN_MIRROR,KEELSON_SOURCES,KEELSON_CACHE env "PATH=$PATH"
          npm run test:long -- --shard ${{ matrix.shard }}/${{ strategy.job-total }}
          --except bundle,docker,mesh,own-image,patroni,spark-operator,sshd,vm-arm64,volume-backup-scripts,volume-recovery
