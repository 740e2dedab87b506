name: keelson-floor
description: What Pulumi takes by itself
runtime:
  name: nodejs
  options:
    typescript: false
    nodeargs: --conditions=keelson-source --import=keelson/preload
main: index.ts
