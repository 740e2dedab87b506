name: hosted-processes
description: A hosted cluster on a host cluster without machines, as a test describes it in the file TEST_SETTINGS
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --conditions=keelson-source
main: index.ts
plugins:
  providers:
    - name: keelson
      path: ../../../support/provider/bin
config:
  keelson:defaults: recommended
