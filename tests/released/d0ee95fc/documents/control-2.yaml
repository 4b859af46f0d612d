data: folder
listen: 127.0.0.1:7400
tls:
  certificate: cert.pem
  key: key.pem
