name: keelson-bench-fleet
description: One WebService on as many clusters as the benchmark names
runtime:
  name: nodejs
  options:
    # Node runs TypeScript by itself.
    typescript: false
    nodeargs: --conditions=keelson-source --import=keelson/preload
main: index.ts
config:
  keelson:defaults: recommended
plugins:
  providers:
    - name: keelson
      path: ../../../stacks/provider/bin
