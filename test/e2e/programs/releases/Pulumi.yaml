name: releases
description: One app on each engine of an existing cluster, as a test describes it in TEST_RELEASE
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --conditions=keelson-source
main: index.ts
plugins:
  providers:
    - name: keelson
      path: ../../../support/provider/bin
config:
  keelson:defaults: recommended
