apiVersion: v2
name: flannel
description: A pod network of flannel's VXLAN and the bridge plugin
version: 1.0.0
