name: incidents
description: A cluster with two apps, which a test takes through incidents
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
