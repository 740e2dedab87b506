name: cloud-private
description: A cluster without public addresses, behind a bastion and a load balancer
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
