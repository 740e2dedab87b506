name: cloud-bastion
description: Private cloud machines whose nodes are simulated
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --conditions=keelson-source
main: index.ts
plugins:
  providers:
    - name: keelson
      path: ../../../support/simulated-nodes
config:
  keelson:defaults: recommended
