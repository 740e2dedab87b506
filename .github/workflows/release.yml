# Releases the version in package.json. See docs/development/releasing.md.
name: Release

on:
  workflow_dispatch:

permissions:
  contents: read

concurrency: release

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - name: Refuse other branches
        if: github.ref != 'refs/heads/main'
        run: echo "::error::Releases are made from main" && exit 1
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0
      - name: Check the versions, and that the gate has passed for this commit
        run: npm run release -- --check

  test:
    needs: check
    uses: ./.github/workflows/tests.yml

  release:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      # The scripts of npm's packages must not see a token that can write, so only the last step gets it.
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0
      - name: Pack and tag
        run: npm run release
      - name: Publish the tag and the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          tag="v$(jq --raw-output .version package.json)"
          gh auth setup-git
          git push origin "$tag"
          gh release view "$tag" >/dev/null 2>&1 ||
            gh release create "$tag" .keelson/release/*.tgz --verify-tag --title "keelson $tag" --notes-file .keelson/release/notes.md
