name: keelson-bench
description: What npm start makes, with as many workers as the benchmark asks for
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
