name: one-cluster
description: A cluster whose number of workers a test decides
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
