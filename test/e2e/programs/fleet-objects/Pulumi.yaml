name: fleet-objects
description: An app on clusters that a test names, by the engine of objects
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
  # This program tests the "objects" engine.
  keelson:defaults: compatible
