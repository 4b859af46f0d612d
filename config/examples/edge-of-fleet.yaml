# An edge of a fleet: the settings of this one edge. Sites, regions and peers come from the control plane (fleet.yaml).
listen:
  - address: 0.0.0.0:8080
admin: { address: 127.0.0.1:9180 }
region: eu-west
peers: { self: edge-1 }
allow_files: [/etc/meridian/files]
control:
  servers: ["https://control-1.example.test:7400"]
  data: edge-1
  join_token: edge-1.token  # the token that `meridian edge add edge-1` printed
cache: { ram: 2GiB }
