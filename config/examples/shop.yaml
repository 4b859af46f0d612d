# A shop on the internet: automatic HTTPS, HTTP/2, compressed responses, a limited API, downloads by signed link, and an admin area by
# country and password. docs/serve/access.md says how to make the files url-keys.pem and admins, and docs/operate/geoip.md how to get the database.
listen: [ { address: ":80" }, { address: ":443", tls: {} } ]
acme: { contact: ops@example.test }
geo: { databases: [/var/lib/meridian/geo/country.mmdb] }
sites:
  - hosts: [shop.example.test]
    https: { only: true, hsts: 365d }
    compress: true
    origins: [ { url: "http://10.0.0.11:3000" } ]
    purge: { networks: [10.0.0.0/24] }
    rules:
      - { path: /blog/*, origins: [ { url: "http://10.0.0.21:8000" } ] }
      - { path: /assets/*, deltas: "/assets/app-*.js" }
      - { path: /api/*, limit: { rate: 100/1m, by: client, across: region } }
      - { path: /downloads/*, require: { signature: url-keys.pem } }
      - { path: /admin/*, require: { country: [DE, AT], login: admins } }
      - { path: /old/*, redirect: /archive/* }
