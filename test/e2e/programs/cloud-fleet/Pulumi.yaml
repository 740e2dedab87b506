name: cloud-fleet
description: One app on a local cluster, on machines of two clouds and on a managed cluster
runtime:
  name: nodejs
  options:
    # Node runs TypeScript by itself.
    typescript: false
    nodeargs: --conditions=keelson-source
main: index.ts
plugins:
  providers:
    - name: keelson
      path: ../../../../stacks/provider/bin
config:
  keelson:defaults: recommended
