name: cloud-aws
description: A cluster on EC2 instances, with the cloud add-ons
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
    - name: aws
      path: ../../../support/cloud-add-ons/bin
config:
  keelson:defaults: recommended
