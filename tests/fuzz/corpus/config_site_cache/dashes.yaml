site_defaults: { methods: &methods [GET, head] }
sites:
  - name: a
    hosts: [a.test]
    origins: &pool [ { url: "http://192.0.2.1" } ]
    rules: [ { path: "/a/(x)", deny: 403 } ]
  - { name: b, hosts: [b.test], origins: *pool, methods: *methods }
regions: [ { name: eu } ]
