name: keelson
description: Two local clusters and an application on both
runtime:
  name: nodejs
  options:
    # Node runs TypeScript by itself.
    typescript: false
    nodeargs: --conditions=keelson-source --import=keelson/preload
main: stacks/demo.ts
config:
  keelson:defaults: recommended
plugins:
  providers:
    - name: keelson
      path: stacks/provider/bin
