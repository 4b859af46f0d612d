# The settings that all edges of compose.yaml share. docs/reference/fleet.md lists what can be set. After a change:
#   docker compose -f deploy/containers/compose.yaml exec control-eu meridian config apply /etc/meridian/fleet.yaml
regions:
  - { name: eu, country: DE, location: [50.1, 8.7], addresses: [10.73.1.1, 10.73.1.2] }
  - { name: us, country: US, location: [39.0, -77.5], addresses: [10.73.2.1] }
  - { name: ap, country: SG, location: [1.3, 103.8], addresses: [10.73.3.1] }
sites:
  - name: app
    hosts: ["*"]
    origins: [ { url: "http://origin:8000" } ]
health: {}      # regions observe each other
steering: {}    # the map that assigns clients to regions
