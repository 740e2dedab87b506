name: bare-metal
description: A cluster on hosts that a test decides, which the stack does not own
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
