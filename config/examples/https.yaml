# Many certificates at one address, behind a load balancer that sends the PROXY protocol. docs/serve/https.md explains each part.
listen:
  - address: 127.0.0.1:8080
    proxy_protocol: [10.0.0.0/24]
  - address: 127.0.0.1:8443
    proxy_protocol: [10.0.0.0/24]
    tls:
      certificates: [ { certificate: shop.pem, key: shop.key } ]
      folder: certificates
# The same file at every edge behind the balancer, so that each resumes the sessions of the others.
ticket_secret: ticket.secret
sites:
  - hosts: [shop.example.test]
    https: { only: true, hsts: 365d }
    origins: [ { url: "http://127.0.0.1:3000" } ]
  - hosts: [api.example.test]
    client_certificate: { ca: clients-ca.pem, crl: clients-crl.pem }
    origins: [ { url: "http://127.0.0.1:3001" } ]
    rules:
      - path: /billing/*
        client_certificate: { names: [billing], forward: true }
