name: Prepare for end-to-end tests
description: Installs Node, Go and micromamba, restores the binaries that were built from source, and prepares the kernel.

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v6
      with:
        node-version: 24
    - uses: actions/setup-go@v6
      with:
        go-version: stable
        cache: false
    # Helm, act and actionlint come from conda-forge.
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
        generate-run-shell: false
    - shell: bash
      run: echo "KEELSON_CACHE=$RUNNER_TEMP/keelson" >> "$GITHUB_ENV"
    # Each artifact's folder is named after its recipe, so an older cache is safe to start from.
    - uses: actions/cache@v5
      with:
        path: ${{ runner.temp }}/keelson/artifacts
        key: artifacts-${{ github.job }}-${{ hashFiles('toolchain/**', 'test/tools/**') }}
        restore-keys: artifacts-
    # The hosts are Debian containers, which need root and the kernel modules of the pod network.
    - shell: bash
      run: |
        sudo swapoff --all
        sudo modprobe --all overlay br_netfilter vxlan nf_tables nf_conntrack ip_set xt_set
