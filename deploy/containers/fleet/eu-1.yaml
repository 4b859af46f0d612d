# Edge eu-1 of compose.yaml. Its sites come from fleet.yaml. docs/reference/configuration.md lists what can be set.
listen: [ { address: ":8080" } ]
admin: { address: ":9180" }
region: eu
peers: { self: eu-1 }
allow_files: [/etc/meridian/files]
control:
  servers: ["https://control-eu:7400", "https://control-us:7400", "https://control-ap:7400"]
  data: /var/lib/meridian
  join_token: /run/meridian/eu-1.token
cache: { ram: 128MiB }
