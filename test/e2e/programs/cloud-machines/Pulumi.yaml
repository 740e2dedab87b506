name: cloud-machines
description: Machines of a cloud without a cluster on them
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
