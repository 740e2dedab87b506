# keelson uses private interfaces of Pulumi (docs/development/pulumi-internals.md), and accepts any later 3.x.
name: Newest Pulumi

on:
  schedule:
    - cron: "29 5 * * 4"
  workflow_dispatch:

permissions:
  contents: read

concurrency: newest-pulumi

jobs:
  newest:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      KEELSON_SOURCES: path,cache,download
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          cache: npm
      - uses: pulumi/actions@v6
        with:
          pulumi-version: latest
      - run: npm ci && cp package-lock.json node_modules/.keelson-lock
      - name: Install the newest SDK
        run: npm install --no-save @pulumi/pulumi@latest && pulumi version
      - name: Test the private interfaces
        run: npm run test:long -- --no-bail pulumi-program pulumi-automation
      - name: Test the kit for unit tests
        if: ${{ !cancelled() }}
        run: npx mocha test/stacks/testing.test.ts
