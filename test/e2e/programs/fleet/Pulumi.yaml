name: fleet
description: An app on clusters that a test names, by the engine of sets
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
