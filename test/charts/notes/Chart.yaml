apiVersion: v2
name: notes
description: An app whose database has a generated password, and whose schema a hook migrates
version: 1.0.0
