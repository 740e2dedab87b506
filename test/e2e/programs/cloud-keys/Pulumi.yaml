name: cloud-keys
description: Cloud machines with simulated nodes, whose SSH keys a test rotates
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
