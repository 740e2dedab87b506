name: keelson-smoke
description: The smallest cluster with an app behind a load balancer, on a real cloud account
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --conditions=keelson-source
main: index.ts
config:
  keelson:defaults: recommended
plugins:
  providers:
    - name: keelson
      path: ../../stacks/provider/bin
