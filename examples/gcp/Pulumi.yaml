name: shop-on-gcp
description: A cluster with an app on instances of Google Compute Engine
runtime:
  name: nodejs
  options:
    # Node runs TypeScript by itself.
    typescript: false
    nodeargs: --conditions=keelson-source
main: index.ts
config:
  keelson:defaults: recommended
plugins:
  providers:
    - name: keelson
      path: ../../stacks/provider/bin
