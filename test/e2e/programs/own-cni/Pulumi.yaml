name: own-cni
description: A cluster whose CNI plugin comes from a Helm chart, and a chart with a hook on each engine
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
