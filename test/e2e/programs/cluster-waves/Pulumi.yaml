name: cluster-waves
description: Two clusters that are upgraded and rebooted in waves
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --conditions=keelson-source
main: index.ts
plugins:
  providers:
    - name: keelson
      path: ../../../../stacks/provider/bin
config:
  keelson:defaults: recommended
