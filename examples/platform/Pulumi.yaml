name: platform
description: An app on a cluster with every part of the platform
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
      path: ../../stacks/provider/bin
