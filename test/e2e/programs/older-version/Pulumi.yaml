name: older-version
description: What one version of keelson makes, and later ones keep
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
# This project has no keelson:defaults, because it stands for those that earlier releases created.
