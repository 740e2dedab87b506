name: own-provider
description: A cluster on the VMs of a provider that keelson does not know, with simulated nodes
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
