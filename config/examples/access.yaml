# A shop with downloads by signed link, an API by token, and an admin area by country and password. docs/serve/access.md says how to
# make the files.
listen: [ { address: 127.0.0.1:8080 } ]
geo: { databases: [/var/lib/meridian/geo/country.mmdb] }
sites:
  - hosts: [shop.example.test]
    origins: [ { url: "http://127.0.0.1:3000" } ]
    rules:
      - { path: /downloads/*, require: { signature: url-keys.pem, except: /downloads/free/* } }
      - { path: /admin/*, require: { country: [DE, AT], login: admins } }
      # Adds to the rule above.
      - { path: /admin/backups/*, require: { network: [192.0.2.0/24] } }
      - path: /api/*
        require:
          jwt:
            issuer: https://login.example.test/
            audience: shop-api
            headers: { X-User: sub }
          pass_preflights: true
      # From the office without a password.
      - { path: /wiki/*, unless: { network: [192.0.2.0/24] }, require: { login: admins } }
