name: chart
description: A Workload with the Helm chart that a test describes in TEST_PROGRAM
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
