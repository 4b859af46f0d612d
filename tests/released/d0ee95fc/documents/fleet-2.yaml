regions:
  - name: eu
    weight: 0
sites:
  - hosts: ["*"]
    name: shop
    origins:
      - url: http://192.0.2.1
