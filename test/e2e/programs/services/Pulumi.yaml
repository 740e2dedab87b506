name: services
description: Services behind one gateway, with traces, SLOs and resilience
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
