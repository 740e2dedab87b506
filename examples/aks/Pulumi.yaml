name: shop-on-aks
description: A cluster with an app on Azure Kubernetes Service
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
