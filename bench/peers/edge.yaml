# The edge with its defaults, one worker, and a cache of the same size as the other servers.
listen:
  - address: 127.0.0.1:@port@
  - address: 127.0.0.1:@tls_port@
    tls: { certificate: @certificate@, key: @key@@quic@ }
workers: 1
cache: { ram: @cache_mib@MiB@cold_tiers@ }
@access_log@
@region@
sites:
  - hosts: ["*"]
    origins: [ { url: "http://127.0.0.1:@origin@" } ]
    @rules@
