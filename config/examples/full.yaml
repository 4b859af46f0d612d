# Every key of meridian-edge's configuration with its default; keys that have none are commented out.
# Made by meridian-docs from config/params/*.def. You need few of these: see minimal.yaml.
# Name of this CDN in Via, Cache-Status and CDN-Loop. Use the same name for all edges of one CDN.
# With `peers`, Cache-Status shows the name of the edge instead (`peers.self`).
name: meridian
# Addresses on which the edge accepts clients.
listen:
    # Address and port for clients. `:8080` means every IPv4 address; IPv6 needs a listener with
    # `[::]:8080`.
  - address: 127.0.0.1:8080
    # TLS for this listener. Without this block the listener speaks plain HTTP.
    # tls:
    #   # File with the default certificate and its chain, in any order. Clients get it if they name
    #   # no host, or one that no other certificate covers. See serve/https.md.
    #   # certificate: cert.pem
    #   # File with the private key of `certificate`.
    #   # key: key.pem
    #   # Further certificates. The host that a client names in the handshake (SNI) chooses among
    #   # them.
    #   # certificates:
    #   #     # File with a certificate and its chain, in any order. See serve/https.md for the
    #   #     # formats.
    #   #   - certificate: shop.pem
    #   #     # File with the private key of `certificate`.
    #   #     key: shop.key
    #   # Folder with further certificates, as certbot, acme.sh, Caddy, lego or Kubernetes write it.
    #   # The edge watches the folder, and serves the newest valid certificate of each host. See
    #   # serve/https.md.
    #   # folder: certificates
    #   # The oldest TLS version that the listener accepts.
    #   min_version: "1.2"
    #   # Offers HTTP/2 beside HTTP/1.1 in the TLS handshake (ALPN). See serve/protocols.md.
    #   http2: true
    #   # Serves HTTP/3 on the UDP port with the listener's number, and advertises it by `Alt-Svc`.
    #   # See serve/http3.md.
    #   http3: false
    # A listener without TLS also accepts clients that begin with HTTP/2 (prior knowledge), as gRPC
    # clients and load balancers do. See serve/protocols.md.
    h2c: false
    # Networks of the proxies in front of this listener. Only from these does the edge accept the
    # client's address (see `client_address_header`), the scheme (X-Forwarded-Proto) and request
    # ids. The edge removes these headers from all other requests.
    # trusted_proxies: [10.0.0.0/8, "2001:db8::/32"]
    # The one header from which the edge reads the client's address behind a trusted proxy. In
    # X-Forwarded-For and Forwarded (RFC 7239) the client is the last address that is not a trusted
    # proxy. Any other header, such as X-Real-IP or CF-Connecting-IP, must hold one address. If the
    # proxy sends only another address header, the client's address is unknown and matches no
    # network.
    client_address_header: X-Forwarded-For
    # Networks of load balancers that begin each connection with a header of the PROXY protocol
    # (version 1 or 2), which names the client. Their connections without one are closed. All other
    # addresses are clients. See serve/https.md.
    # proxy_protocol: [10.0.0.0/24]
    # Whether a connection from `proxy_protocol` may lack the header. Its own address is then the
    # client's. Set it if Kubernetes routes connections from pods around the load balancer.
    proxy_protocol_optional: false
    # Whether every request on this listener counts as https, because a load balancer ends TLS and
    # does not say so. Only that load balancer may be able to connect. See serve/https.md.
    tls_terminated: false
    # Connections that may wait in the kernel to be accepted. With `tls.http3`, as many QUIC
    # handshakes may run beyond `http3.retry_threshold`.
    backlog: 4096
# File with at least 32 random bytes. Edges that have the same file resume each other's TLS
# sessions. Default: the secret of the control plane, or else random keys of this process. See
# serve/https.md.
# ticket_secret: ticket.secret
# Obtains and renews a certificate for every host that no file covers. With this block you accept
# the terms of service of the authorities. With `control.servers` the block in the fleet's
# configuration replaces this one. See serve/acme.md.
# acme:
#   # Mail address at which the authorities reach you about the account.
#   # contact: ops@example.test
#   # The certificate authorities. When an order fails at one, the next one is asked. Default: Let's
#   # Encrypt.
#   # authorities:
#   #     # The https url of the authority's ACME directory.
#   #   - directory: https://acme.example.test/directory
#   #     # PEM file with the authority that signed the certificate of `directory`. Default: those
#   #     # of the system.
#   #     # ca: acme-ca.pem
#   #     # Key id for external account binding, which ZeroSSL and Google Trust Services require.
#   #     # eab_id: kid-1
#   #     # File whose first line is the HMAC key that belongs to `eab_id`, in base64url as the
#   #     # authority shows it.
#   #     # eab_key: eab.key
#   #     # The kind of certificate to order, such as `shortlived`. Default: the authority chooses.
#   #     # profile: shortlived
#   # Folder for the account's key and the certificates. Keep it over restarts: authorities limit
#   # how often they issue the same certificate. Not in a fleet's configuration, whose edges use
#   # `control.data`.
#   data: /var/lib/meridian/acme
#   # Hosts that get no certificate, each as it stands in `hosts` of its site.
#   # except: [intranet.example.test]
#   # Hosts whose apps obtain certificates of their own. Their requests for
#   # `/.well-known/acme-challenge/` go to the origin, and the edge proves these hosts by
#   # TLS-ALPN-01.
#   # pass_challenges: [app.example.test]
#   # Certificates at the first handshake, for hosts that a site matches by `*` or by a wildcard.
#   # on_demand:
#   #   # URL that gets a GET before each order, with `domain=HOST` added to its query. Status 200
#   #   # allows the certificate, and 4xx refuses it.
#   #   ask: http://127.0.0.1:3000/may-have-certificate
#   #   # New hosts per hour, for the whole fleet.
#   #   budget: 50
#   #   # Hosts that may have such a certificate at one time.
#   #   hosts: 10000
#   #   # How long an edge remembers a refusal, and does not ask for that host again.
#   #   remember: 1m
#   # Most host names in one certificate. Only hosts of one registered domain share a certificate.
#   names: 25
#   # Program that adds and removes the TXT records of DNS-01 at your DNS provider, for wildcard
#   # hosts. Not in a fleet's configuration: a control node has `acme_dns_hook`. See serve/acme.md.
#   # dns_hook: dns-hook
#   # Time that a TXT record of DNS-01 has to appear at the domain's name servers.
#   dns_timeout: 10m
#   # Pause after an order has failed at every authority. The pause doubles with each failure, up to
#   # a day.
#   retry: 2m
#   # Time that an authority has to answer one request.
#   timeout: 30s
# The admin listener, with /metrics, /healthz, /readyz and, for clients with a token, admin
# commands.
admin:
  # Address and port of the admin listener. Without it the edge has no admin listener. Keep the
  # listener on a private network: metrics and health checks need no token.
  address: 127.0.0.1:9180
  # File whose first line is the admin token. Clients send the token as `Authorization: Bearer ...`.
  # Without this file the edge refuses all admin commands.
  # token_file: admin.token
  # `host:port` at which Prometheus reaches the admin listener, if that is another address than
  # `address`. The edge tells the control plane, which lists all edges for Prometheus
  # (`/v1/targets`).
  # public: ""
  # Makes the admin listener speak TLS, with the certificate that the edge has from its cluster
  # (`control.join_token`). All edges share the name `edge.meridian.invalid` in it, so that one
  # scrape configuration of Prometheus fits them all.
  tls: false
# Threads that serve clients. Each has its own event loop. 0: one thread for each processor that the
# CPU set and the cgroup quota of the process allow.
workers: 0
# The cache that all sites share.
cache:
  # Memory for cached responses, including their headers and overhead. The rest of the process needs
  # memory in addition. The default is at most a quarter of the available memory.
  ram: 256MiB
  # Memory for responses that are being fetched and stored at this moment. When the memory is used
  # up, further responses are sent to clients without being stored. The default is at most an eighth
  # of the available memory.
  fills: 128MiB
  # Memory for the links from which the edge makes early hints, in addition to `ram`. When the
  # memory is used up, the edge forgets the least recently requested pages.
  hints: 4MiB
  # The largest object that the RAM tier stores, as a share of `ram`. A larger object goes to `ssd`,
  # or is sent to the client without being stored.
  max_object_share: 0.1
  # Memory for estimating the miss ratio at other sizes of `ram`, as a share of `ram` and in
  # addition to it. 0: no estimate. If `ram` is below about 32MiB, the sample is too small and there
  # is no estimate. A change needs a restart.
  miss_ratio_share: 0.001
  # Number of purge targets that the edge remembers while it may still hold older objects. Each
  # target takes about 100 bytes. When the number is exceeded, the edge forgets the older half of
  # the targets. Objects older than the forgotten purges are then revalidated with the origin before
  # they are used. A change needs a restart.
  purge_records: 200000
  # Objects in memory that the edge checks per second after a purge. The sweep frees purged objects
  # and finds out which purges can be forgotten.
  purge_sweep: 100000
  # Memcached servers in which the edges of a region share small, frequently requested objects.
  # Without this block the memcached tier is off.
  # memcached:
  #   # The region's memcached servers, each as `host:port` or `host:port/weight`. Use the same list
  #   # in all edges of a region, because the list determines which server stores a key.
  #   servers: ["127.0.0.1:11211", "10.0.0.2:11211/2"]
  #   # Largest object that is written, with its key, header and body. memcached accepts up to 1MiB
  #   # unless it is started with a larger limit (`-I`).
  #   max_object: 64KiB
  #   # Hits in this edge's memory after which an object is written to memcached. 0: as soon as the
  #   # object is stored.
  #   after_hits: 1
  #   # How long a request waits for memcached, in steps of 10ms. After that the request continues
  #   # without memcached, and a late answer is dropped.
  #   get_budget: 20ms
  #   # How long a server may take for one answer, including the time to connect. After that the
  #   # connection is closed.
  #   timeout: 50ms
  #   # Unanswered requests that one worker may have at one server. Beyond that a read counts as a
  #   # miss and a write is dropped.
  #   queue: 1024
  #   # Bytes of objects that may wait to be written to one server, from all workers. Further
  #   # objects are not written.
  #   write_queue: 4MiB
  #   # Failures in a row after which a server is not used for `breaker_open`. An answer later than
  #   # `get_budget` counts as a failure.
  #   breaker_failures: 3
  #   # How long a failing server is not used. After that one trial request decides whether the
  #   # server is used again.
  #   breaker_open: 1s
  #   # How long memcached keeps an object after its lifetime and its stale windows. During this
  #   # time the edge can revalidate the object instead of fetching it again.
  #   keep_stale: 1h
  #   # How often the edge asks the servers how much they store.
  #   stats_interval: 10s
  # The disk tier, which stores objects that do not fit into memory, and keeps them across a
  # restart. Without this block the disk tier is off.
  # ssd:
  #   # Folder for the cache file `meridian.cache`. Only one edge may use it at a time.
  #   path: /var/lib/meridian/cache
  #   # Size of the cache file. The edge reserves the space at start, so that other programs cannot
  #   # fill the disk and stop the cache.
  #   size: 10GiB
  #   # Bytes that may be written per day, to protect a disk that wears out. When the budget runs
  #   # low, the edge writes only the objects that are most likely to be read again. 0: no limit.
  #   write_budget: 0
  #   # Which objects are written when they do not fit into memory. `all`: every object.
  #   # `second-hit`: objects that arrive for the second time. `frequency`: objects that are
  #   # requested more often than others. `size-aware`: like `frequency`, but relative to the
  #   # object's size. A body that is too large for memory counts as requested twice if clients
  #   # share its fetch, or if it leaves a quarter of the tier free.
  #   admission: frequency
  #   # Bytes per second that the edge copies from memory to the disk in the background, so that the
  #   # cache is warm after a crash too. Evicted objects go first, and half of `write_budget` stays
  #   # reserved for them. 0: the edge copies only when it drains.
  #   copy_rate: 8MiB
  #   # Pause after the edge has looked through memory for objects to copy.
  #   copy_every: 30s
  #   # Size of the chunks in which larger bodies are stored, a multiple of 4KiB. Each chunk has its
  #   # own checksum. If you change this value, the cache starts empty.
  #   chunk: 256KiB
  #   # Largest object that is stored, as a share of `size`.
  #   max_object_share: 0.25
  #   # File with encryption keys, one `ID HEX` per line (ID from 1 to 255, 64 hex digits). The
  #   # first key encrypts new data (AES-256-GCM). The other keys only decrypt older data. Empty:
  #   # the cache is not encrypted.
  #   # key_file: ""
  #   # How the edge reads the disk. `uring`: io_uring. `threads`: a pool of threads. `auto`:
  #   # io_uring if the kernel allows it.
  #   io: auto
  #   # Memory for objects that wait to be written. When it is full, further objects are not stored,
  #   # and the edge counts them.
  #   write_buffer: 32MiB
  #   # Memory for data that was read from disk and is being sent to clients, for all workers.
  #   read_buffer: 256MiB
  #   # Reads that one worker may have in progress. Beyond that, requests continue as if the disk
  #   # had no copy. This keeps the disk's queue short.
  #   reads: 128
  #   # Responses of one worker that may wait to read the next part of their body. Beyond that a
  #   # response is cut off.
  #   waiting_reads: 4096
  #   # How long a request waits for the disk. After that the request continues as if the disk had
  #   # no copy.
  #   read_timeout: 1s
  #   # How long a response waits for the next part of its body. After that the response is cut off.
  #   stall_timeout: 30s
# Limits of the work for sites with `compress`. See serve/compression.md.
compression:
  # Largest stored body that the edge keeps compressed. It compresses a larger one for each request,
  # unless the origin compresses it.
  max_body: 8MiB
  # Most threads that compress stored responses at the same time. They start when they are needed.
  # One more thread compresses hot responses again. 0: as many as there are workers.
  threads: 0
  # Stored responses that may wait for these threads. Further ones are compressed as a stream.
  queue: 256
  # How long a request waits for the rest of a body that is being stored, and then for its
  # compressed form. After that the body is compressed as a stream.
  wait: 1s
  # In place of `wait` for the request that fetches a body of unknown length, because the origin may
  # send the beginning of a page early.
  flush_wait: 20ms
  # Responses that all workers together may compress while they stream. Each takes up to 2MiB.
  # Further ones go to clients uncompressed. As many again may be decompressed from brotli or zstd,
  # and further ones wait.
  streams: 128
  # Hits at one worker after which a compressed form is made again with the best level. 0: never.
  hot_after: 100
# Limits of the work for sites with `require`. See serve/access.md.
access:
  # Memory for verified signatures, tokens and passwords. Each worker gets an equal share, and
  # forgets the least recently used ones when that is full. Answers of `require.forward` get as much
  # again.
  remember: 16MiB
  # Threads that hash passwords.
  hash_threads: 1
  # Different passwords that may wait for these threads; one client may have a quarter of them.
  # Further logins get 503.
  hash_queue: 32
  # Folder in which the edge stores the key sets that it has fetched, so that it can start while an
  # issuer is down. Empty: `control.data`; without that the edge stores none.
  # data: /var/lib/meridian/access
# Name of the region that this edge belongs to.
# region: eu-west
# The other edges of this region, with which this edge shares cached responses. See
# internals/peer-protocol.md.
# peers:
#   # Name of this edge in `members`.
#   self: edge-1
#   # The edges of this region, including this one. Use the same list in all of them, because the
#   # list determines which edge owns a key. Required unless `control` has `servers`; then the
#   # control plane sends the list.
#   members:
#       # Name of the edge, unique in the whole fleet.
#     - name: edge-1
#       # Address and port where other edges reach this edge.
#       address: 127.0.1.1:8080
#       # Weight of this edge. An edge with weight 2 owns about twice as many keys as one of the
#       # same region with weight 1.
#       weight: 1
#   # Certificate files for TLS between edges. Not needed for an edge that has joined a control
#   # plane (`control.join_token`). With neither, edges speak plain HTTP.
#   # tls:
#   #   # PEM file with this edge's certificate and its chain. The certificate must have the edge's
#   #   # name as a DNS name (subjectAltName), and be valid for servers and clients.
#   #   certificate: edge-1.pem
#   #   # PEM file with the private key of `certificate`.
#   #   key: edge-1.key
#   #   # PEM file with the authority that signed the certificates of the edges. Use an authority
#   #   # that signs nothing else: every client with a certificate of this authority is accepted as
#   #   # an edge.
#   #   ca: edges-ca.pem
#   # Address and port on which this edge accepts other edges by TLS. This listener is separate from
#   # those for clients. Empty: the address of `self` in `members`; for an edge that has joined a
#   # control plane that is the address given to `meridian edge add --peer`. Edges that speak plain
#   # HTTP use the listeners for clients.
#   # listen: ""
#   # Networks whose requests may carry the headers that edges send to each other, in addition to
#   # edges with a certificate. Empty: the addresses in `members` and `regions`, and only while
#   # edges speak plain HTTP.
#   # trusted: [127.0.1.0/24]
#   # How long a connection to another edge may take to open, including TLS.
#   connect_timeout: 1s
#   # How long another edge may be silent before its response begins. After that the next edge of
#   # the key is asked, and then the origin. An edge that is waiting for the origin itself signals
#   # that twice in this time, so that a slow origin is not mistaken for a dead edge.
#   first_byte_timeout: 2s
#   # How long another edge may pause in the middle of its response.
#   between_bytes_timeout: 10s
#   # How long an edge waits for a purge that the asking edge has already applied. After that the
#   # edge refuses the request, and the asking edge tries another one.
#   behind_wait: 50ms
#   # When a second edge is asked as well (hedging). 0.95: once the first edge has been silent for
#   # longer than 95 % of its recent requests took. 0: never.
#   hedge_percentile: 0.95
#   # The second edge is never asked sooner than this.
#   hedge_least: 20ms
#   # Largest share of requests to edges that may be sent a second time, measured over ten seconds
#   # (at least three requests). This keeps a slow region from being asked twice for everything.
#   hedge_budget: 0.1
#   # An edge that runs more than this many times the average number of requests is skipped, and the
#   # next edge of the key is asked.
#   load_bound: 1.25
#   # An edge that runs fewer requests than this is never skipped because of its load.
#   load_least: 64
#   # Number of edges that are tried for a key before the origin is asked.
#   choices: 2
#   # How long an edge that joins its region, or is back from a drain, takes to get all of its keys.
#   # 0: the edge gets them at once. Only for edges that follow a control plane.
#   ramp: 5m
#   # How long an edge may keep its own copy of a response that belongs to another edge. 0: no copy.
#   hot_copy: 5s
#   # Requests that may run at one edge at the same time, from all workers together. Beyond that the
#   # next edge is asked.
#   connections: 1024
#   # Idle connections that each worker keeps open to each edge. With more than four workers, each
#   # keeps at most four times its share of `connections`.
#   idle_connections: 64
#   # Requests of other edges that this edge serves at the same time. Further requests are refused,
#   # and the other edges ask elsewhere.
#   served_at_once: 8192
#   # Failures in a row after which an edge is not asked for `breaker_open`.
#   breaker_failures: 5
#   # Shortest time over which these failures must occur. Requests that run at the same time may all
#   # fail in one bad moment, and that is not an outage.
#   breaker_span: 500ms
#   # How long a failing edge is not asked. After that one trial request decides whether the edge is
#   # asked again.
#   breaker_open: 2s
#   # When another region drains (`meridian region drain`), or an edge of this region (`meridian
#   # edge drain`), this edge fetches the responses that are requested most there, up to this share
#   # of `cache.ram`. 0: none.
#   prefetch: 0.1
#   # Bytes per second that this edge fetches from a region or edge that drains.
#   prefetch_rate: 16MiB
# How the edge finds out where clients are. See operate/geoip.md.
geo:
  # Database files: MMDB with countries, cities or AS numbers, or geofeeds (RFC 8805); also as `.gz`
  # or `.tar.gz`. Each file fills the gaps of the earlier ones. A file is read again when it has
  # changed.
  # databases: [/var/lib/meridian/geo/country.mmdb]
  # Largest database file, before and after decompression. A larger one is not read.
  file_limit: 1GiB
# Networks with a known place, which takes precedence over `geo.databases`. With `control`, these
# are added to those of the fleet.
# places:
#     # Networks of clients. Among nested networks the narrowest one applies.
#   - networks: [10.1.0.0/16]
#     # The country of these clients.
#     country: DE
#     # Where these clients are. Needs `country`.
#     # location: [50.1, 8.7]
#     # The region that serves these clients, even if another one is nearer.
#     # region: eu-west
# Regions that a site can use as its shield.
# regions:
#     # Name of the region, as in `region` and `sites.shield`.
#   - name: us-east
#     # The edges of the region, with the addresses where other regions reach them.
#     edges:
#         # Name of the edge, unique in the whole fleet.
#       - name: edge-7
#         # Address and port where other edges reach this edge.
#         address: 127.0.2.1:8080
#         # Weight of this edge. An edge with weight 2 owns about twice as many keys as one of the
#         # same region with weight 1.
#         weight: 1
# Announces addresses to routers (BGP, by BIRD) while this edge serves. See operate/bgp.md.
# announce:
#   # Name of the network device that holds the addresses, at most 11 characters. The edge makes the
#   # device when it starts. No other program on the machine may have one with this name.
#   device: meridian0
#   # Addresses at which clients reach the edge: those of its region, and those that all regions
#   # share (`steering.anycast`). Several edges can have the same ones.
#   addresses: [192.0.2.10]
#   # Networks that the routers get in place of single addresses, such as `192.0.2.0/24`. The
#   # Internet accepts nothing smaller than /24 and /48. An address that is in none of them is
#   # announced by itself.
#   # networks: [192.0.2.0/24]
#   # How long routers may take to follow a change. On SIGTERM the edge first lowers its preference.
#   # After this time it withdraws the addresses, and after the same time again it stops accepting
#   # clients.
#   settle: 5s
#   # The routers that get the addresses, for `meridian bird`.
#   # bgp:
#   #   # Number of the edge's own autonomous system.
#   #   as: 64512
#   #   # The routers to which BIRD announces the addresses.
#   #   routers:
#   #       # Addresses of the router. The IPv4 address gets the IPv4 networks, the IPv6 address the
#   #       # others.
#   #     - addresses: [10.0.0.1]
#   #       # Number of the router's autonomous system.
#   #       as: 64513
#   #       # 1: the router is on the same network. More: how many hops away the router may be.
#   #       hops: 1
#   #       # File whose first line is the password of the session (TCP MD5, RFC 2385).
#   #       # password_file: router.password
#   #   # An IPv4 address that identifies this machine to its routers. Default: one of the machine's
#   #   # own addresses. Required if it has only IPv6 addresses.
#   #   # router_id: 10.0.0.7
#   #   # How often the machine and its routers check the path between them (BFD). After three
#   #   # checks without an answer the route is gone. 0: off; then a broken path is noticed after
#   #   # `hold`.
#   #   bfd: 100ms
#   #   # How long a router keeps the route without a message from BIRD, if there is no BFD.
#   #   hold: 90s
# The control plane that this edge follows. See operate/control-plane.md.
# control:
#   # The nodes of the control plane, each as `http://host:7400` or `https://host:7400`. The edge
#   # follows one node and reports to every node, including those in the nodes' key `nodes`. Empty:
#   # a PURGE request takes effect at this edge only.
#   # servers: ["https://control-1.example.test:7400"]
#   # Folder where the edge stores what the control plane has sent. With it the edge can start, and
#   # purges stay in force, while no node can be reached. No other edge may use the folder.
#   data: /var/lib/meridian/control
#   # For https: PEM file with the authority that signed the nodes' certificates. Empty: the
#   # authorities of the system.
#   # ca: control-ca.pem
#   # File whose first line is a token of the control plane, for edges without a certificate of
#   # their own. The edge needs the role viewer to follow a node, and the role purger to forward
#   # PURGE requests as well.
#   # token: viewer.token
#   # File with the join token that `meridian edge add` printed. With this token the edge obtains a
#   # key and a certificate from the cluster, stores both in `data`, and renews the certificate
#   # before it expires. Afterwards the file is not needed. The edge also shows the certificate to
#   # other edges. All `servers` must be https.
#   # join_token: join.token
#   # How long a node may take to begin its answer. After that the edge asks the next node.
#   timeout: 5s
#   # How long a node may send nothing, not even a heartbeat. After that the edge follows the next
#   # node. Set this longer than the nodes' `heartbeat`.
#   silence: 15s
#   # Longest pause before the edge tries all nodes again. The first pauses are shorter. All pauses
#   # are random, so that edges do not reconnect at the same moment.
#   retry: 10s
#   # How often the edge reports its state to each node. The edge reports at once when it has
#   # applied or refused something.
#   report_interval: 1s
#   # Size of the journal in `data` at which the edge rewrites it without entries that are no longer
#   # needed. A snapshot may make the file larger than this.
#   journal: 16MiB
#   # How long the edge waits without an event stream before it asks other edges of its region
#   # (`peers`) for recent events. The edge repeats the question at this interval.
#   neighbours_after: 3s
#   # Memory for recent events that the edge keeps for other edges without a stream.
#   neighbours_keep: 4MiB
#   # How long a PURGE request may take to come into force at this edge. After that the client gets
#   # 504, although the purge may still come into force.
#   purge_wait: 5s
#   # PURGE requests of clients that may wait for the control plane at the same time. Further
#   # requests get 503.
#   purge_queue: 1000
# Values for all sites below. A site that sets a key itself has its own value; a site's own list
# replaces the whole default list.
# site_defaults:
#   # Any key of a site except `name`, `hosts`, `rules` and `tests`.
#   cache:
#     enabled: false
# The sites that this edge serves, each with its hosts, origins and policy. Required unless
# `control` has `servers`. With `servers` the sites come from the control plane, and the sites in
# this file are used only until the first ones have arrived. See operate/rollouts.md.
sites:
    # Name of the site in logs and metrics. Default: the first host.
  - name: www
    # Host names of the site: one host (`www.example.test`), all hosts below a domain
    # (`*.example.test`), or every host (`*`). The most specific match wins; the order of sites does
    # not matter.
    hosts: ["www.example.test", "*.example.test", "*"]
    # The servers from which the edge fetches the site's content. Required, unless the site has
    # `root`, or only responds or redirects. `origin: localhost:3000` is short for `origins: [{ url:
    # "http://localhost:3000" }]`.
    origins:
        # `http://host[:port]` or `https://host[:port]`, optionally with a path. The path is put in
        # front of the path of every request. The host `_http._tcp.example.test` stands for the
        # servers that SRV records name. `unix:/run/app.sock` names a Unix socket.
      - url: http://127.0.0.1:3000
        # Weight of this origin. An origin with weight 2 gets about twice as many requests as one
        # with weight 1. 0: the origin keeps its sticky sessions, and gets other requests only if no
        # other origin can.
        weight: 1
        # Limits of the load that the whole fleet puts on the origin. Each edge keeps to its share.
        # See serve/origins.md.
        budget:
          # Requests per second that the origin gets at most from all edges together. 0: no limit.
          requests: 0
          # Requests that run at the origin at the same time at most, from all edges together. An
          # edge may always run one. 0: only `upstream.connections` counts.
          connections: 0
        # Whether this origin is a backup. The edge uses a backup while no other origin of the site
        # is available, or has all of its requests back (`upstream.slow_start`). A GET or HEAD that
        # the other origins answer with 502, 503 or 504 is repeated at a backup, and requests that
        # keep failing there move to it.
        backup: false
        # The origin is a private S3-compatible bucket, and the edge signs its requests (SigV4).
        # `s3: FILE` is short for `s3: { credentials: FILE }`. See serve/buckets.md.
        # s3:
        #   # File with `aws_access_key_id`, `aws_secret_access_key` and optionally
        #   # `aws_session_token`, in the format of `~/.aws/credentials`. The edge reads the file
        #   # again when it has changed.
        #   credentials: bucket-credentials
        #   # Region of the bucket. Default: the region in the url's host name or in the
        #   # credentials, or else `us-east-1`.
        #   # region: eu-west-1
    # Folder whose files the edge serves. Requests without a file go to `origins`. A rule that sets
    # `root` or `origins` replaces both, and `fallback`. See serve/files.md.
    # root: /srv/site/dist
    # File in `root` that answers for missing pages, such as `/index.html` for a single-page app.
    # fallback: /index.html
    # Redirects to https, and HSTS. `https: true` is short for `https: { only: true }`. See
    # serve/https.md. In a fleet, add it only when every edge runs a release that knows it.
    https:
      # Whether the edge redirects requests over plain HTTP to https, by 308. Purges and the
      # challenges of ACME are not redirected.
      only: false
      # Port to which `only` redirects. 0: 443, or the port of the edge's TLS listener if the client
      # has named the port of a plain listener.
      port: 0
      # How long browsers use nothing but https for the host (Strict-Transport-Security, RFC 6797).
      # Every response over https gets the header, in place of the origin's. 0: the edge adds none.
      hsts: 0
      # Whether `hsts` also holds for all hosts below this one.
      hsts_subdomains: false
      # Whether browsers' makers may put the host on their built-in lists. Needs `hsts_subdomains`,
      # and `hsts` of 365d or more.
      hsts_preload: false
    # Admits clients by their TLS certificates. See serve/https.md. In a fleet, add it only when
    # every edge runs a release that knows it.
    client_certificate:
      # PEM or DER file with the authorities that sign clients' certificates. With it, the edge asks
      # the site's clients for a certificate in the TLS handshake. A rule cannot set it.
      # ca: clients-ca.pem
      # PEM or DER file with a current revocation list of each authority that signs clients'
      # certificates. The edge reads it again when it has changed. A rule cannot set it.
      # crl: clients-crl.pem
      # Whether the edge also serves clients without an accepted certificate. Off: they get 403. A
      # rule turns it off for some paths.
      optional: false
      # An accepted certificate must have one of these names: as its common name, or as a DNS name,
      # e-mail address or URI among its alternative names. `*` stands for any text. Empty: every
      # certificate of the authorities is accepted.
      # names: [billing, "*.ops.example.test"]
      # Whether the origin gets an accepted certificate, in the headers Client-Cert (RFC 9440) and
      # Client-Cert-Subject. Such requests bypass the cache, because their responses are personal.
      forward: false
    # Name of a region in `regions`. Edges of all other regions fetch through this region instead of
    # asking the origin. Empty: every region asks the origin.
    # shield: us-east
    # The edge probes the site's origins, and skips those that are down. `{}` turns it on with the
    # defaults. See serve/origins.md. In a fleet, add it only when every edge runs a release that
    # knows it.
    # health_check:
    #   # Path that the edge requests from each origin, by GET. The path of the origin's url is put
    #   # in front of it, as for every request.
    #   path: /
    #   # Host that the origin receives. Default: the first of the site's hosts that is a whole
    #   # name, or the host in the origin's url if there is none or `host_header` is `origin`.
    #   # host: ""
    #   # Status that a healthy origin answers with. 0: any from 200 to 399.
    #   status: 0
    #   # Text that the body of the response must contain, within its first 64 KiB. Empty: any body
    #   # will do.
    #   # text: ""
    #   # How often the edge probes an origin. While the last probes contradict each other, and
    #   # after a request of a client has failed there, the edge probes four times as often.
    #   interval: 5s
    #   # How long an origin may take for the whole response, including the connection and TLS.
    #   timeout: 2s
    #   # Failed probes in a row after which an origin is down.
    #   fall: 3
    #   # Successful probes in a row after which an origin that was down is used again.
    #   rise: 2
    #   # Probes per second that one server gets at most from all edges together. The more edges
    #   # there are, the more rarely each of them probes.
    #   rate: 10
    #   # Whether the probe is a call of `grpc.health.v1.Health/Check`, which must answer SERVING.
    #   # `path`, `status` and `text` then have no effect.
    #   grpc: false
    #   # The service that a gRPC probe asks about. Empty: the whole server.
    #   # service: ""
    # How the edges of a fleet check the site. See concepts/health.md. Add it only when every edge
    # runs a release that knows it.
    outside_check:
      # Whether the site is checked.
      enabled: true
      # Path that the checked edge requests from the origin, by GET and past the cache. The check
      # fails if the origin's status is 400 or more. Empty: checks do not reach the origin.
      # path: /healthz
      # A host to check first, and with `path`. Set it for a site whose `hosts` are wildcards.
      # Default: the first of the site's hosts that is a whole name.
      # host: www.example.test
      # Whether the site's hosts must have a certificate. Turn it off for a site that only has
      # clients of plain HTTP.
      certificate: true
    # With this block, even an empty one, edges connect only to public addresses for this site,
    # whatever its host names resolve to. The key applies in the document of a fleet, and not in
    # rules. See operate/tenants.md. Add it only when every node and edge runs a release that knows
    # it.
    # confine:
    #   # Private or loopback networks to which edges may connect for this site, besides public
    #   # addresses.
    #   networks: [10.1.0.0/24]
    # Connections, timeouts and retries for the site's origins.
    upstream:
      # How an origin is chosen. `least-of-two`: the less busy of two random origins.
      # `consistent-hash`: always the same origin for a key, as long as that origin is healthy.
      balance: least-of-two
      # Keeps each client at one origin while that is healthy, at every edge. `cookie`: by the
      # cookie `meridian_origin`, which the edge sets. `address`: by the client's address, in place
      # of `balance`.
      sticky: none
      # How long a connection may take to open, including TLS.
      connect_timeout: 3s
      # How long the origin may take to begin its response, from the end of the request.
      first_byte_timeout: 30s
      # How long the origin may pause in the middle of its response.
      between_bytes_timeout: 30s
      # How long the whole exchange may take. 0: no limit.
      total_timeout: 0
      # Whether the origin learns within a second that a client has left, whatever the method.
      # Otherwise it learns within five seconds, and not before its response to a POST or another
      # unsafe request.
      abort_with_client: false
      # How often a failed request is repeated. Only idempotent requests are repeated, and only
      # while nothing has been sent to the client.
      retries: 2
      # After which failures a request is repeated. `connection`: when no connection could be made,
      # or it was closed before the first byte of the response. `any`: also after a timeout or a
      # broken response. An origin may then run a slow request several times. `early`: like
      # `connection`, but not if the connection closes over two seconds after the request, as when
      # an app server kills its worker. With all values, a read is repeated if it tests a failing
      # route or meets a dead kept connection.
      retry_on: connection
      # Retries as a share of all requests, measured over ten seconds (at least three retries). This
      # keeps retries from overloading a weak origin. When an origin cannot be reached, the edge
      # asks the next one whatever the budget says.
      retry_budget: 0.2
      # Longest pause before the first retry. The limit doubles with each further retry. The actual
      # pause is random.
      retry_backoff: 25ms
      # Requests that may run at one origin at the same time, from all workers together.
      connections: 256
      # Established streams (server-sent events, gRPC and the like) that may be open at one origin
      # at the same time. They do not count against `connections`.
      open_streams: 16384
      # Whether a request that may be a long poll holds or awaits one of the `connections` of a busy
      # origin for only 250ms, and then counts against `open_streams`. Pages, their files and
      # cacheable responses are no long polls.
      long_polls: false
      # Requests that may wait for a free connection. Further requests get 503.
      queue: 1024
      # How long a request may wait for a free connection.
      queue_timeout: 5s
      # The edge waits for the whole of a request body of at most this size before it asks the
      # origin. A slow client then occupies no connection to the origin. Without `buffer`, the edge
      # forwards larger bodies, and bodies without Content-Length, as they arrive. 0: all of them.
      gather: 128KiB
      # Disk space for the site's uploads beyond `gather`, and for responses that wait for slow
      # clients, so that neither occupies the origin. One body takes at most half of the free part,
      # and streams beyond that. 0: no buffering on disk.
      buffer: 0
      # Whether `buffer` collects slow uploads without a length, which WSGI apps would read as
      # empty. false: only forms are collected, and other such uploads stream, as live audio or
      # video must.
      buffer_chunked: true
      # Bytes per second. If a client sends its request body, or receives the response, more slowly
      # than this, the edge may break off its request when other requests wait for a free
      # connection. 0: never.
      slow_client: 4KiB
      # Idle connections that each worker keeps open to each origin. With more than four workers,
      # each keeps at most four times its share of `connections`.
      idle_connections: 64
      # How long an idle connection is kept open.
      idle_timeout: 1m
      # Whether an edge that is far from the origin fetches through a region that is near it, if
      # measurements show that this is faster. false: an edge uses a relay only while its direct
      # requests fail or hang.
      relay_for_speed: true
      # Failures in a row after which an origin is not used for `breaker_open`, as long as another
      # origin is available. A missing or broken response counts as a failure. A complete response
      # never does, even with status 500. Where there are several origins, a path that fails again
      # and again counts once: only requests for that path go to another origin.
      breaker_failures: 5
      # Shortest time over which these failures must occur. Requests that run at the same time may
      # all fail in one bad moment, and that is not an outage.
      breaker_span: 1s
      # How long a failing origin is not used. After that one trial request decides whether the
      # origin is used again.
      breaker_open: 5s
      # Share of failed requests at which an origin is ejected, that is, not used for `eject`.
      # Measured over ten seconds, with at least 20 requests.
      eject_error_rate: 0.5
      # Whether responses with a 5xx status count as failures for `eject_error_rate`. In a site with
      # a backup, 502, 503 and 504 of the other origins always count.
      server_errors_count: false
      # How long an ejected origin is not used.
      eject: 10s
      # How long an origin that was not used, because it was down or failed, takes to get back its
      # full share of the requests. The origin begins with a tenth. The rest go to the other
      # origins, or to backups. 0: the origin gets its full share at once.
      slow_start: 0
      # Whether the edge speaks HTTP/2 to the origins. An https origin chooses between HTTP/2 and
      # HTTP/1.1 (ALPN); an http origin must speak HTTP/2 (h2c). WebSockets always use HTTP/1.1. See
      # serve/protocols.md. In a fleet, add it only when every edge runs a release that knows it.
      http2: false
      # Requests that share one HTTP/2 connection, or fewer if the origin says so. Further requests
      # get another connection.
      streams: 100
      # How much of one response an HTTP/2 origin may send ahead of the client, at most. The window
      # begins at 128KiB, and grows with use if the origin is far away. A slow client holds as much
      # memory as its window is large.
      window: 2MiB
      # How long a gRPC call may carry no data in either direction. Also applies, even without
      # `grpc`, to gRPC-Web, Connect streams, and streams of messages such as NDJSON. This timeout
      # replaces `first_byte_timeout`, `between_bytes_timeout` and `limits.body_timeout`. 0: no
      # limit.
      grpc_idle_timeout: 1h
      # Longest status line of a response from an origin. A longer one gives the client 502.
      response_line: 8KiB
      # Total size of the header fields of a response from an origin. A larger header gives the
      # client 502.
      response_header: 64KiB
      # Number of header fields of a response from an origin. A response with more gives the client
      # 502.
      response_header_count: 200
      # TLS to origins with an https url.
      tls:
        # Whether the edge verifies the origin's certificate and host name. Turn this off only for
        # tests.
        verify: true
        # PEM file with the authorities to trust. Default: the authorities of the system.
        # ca: origin-ca.pem
        # PEM file with the client certificate that the edge shows if the origin asks for one.
        # certificate: client.pem
        # PEM file with the private key of `certificate`.
        # key: client.key
        # Host name for SNI and for the verification of the certificate. Default: the host in the
        # origin's url.
        # server_name: app.internal
    # Host that the origin receives. `client`: the client's Host, which is then part of the cache
    # key. `origin`: the host in the origin's url. A host name, such as `app.internal`: that name.
    host_header: client
    # The site's cache policy: which responses are stored, for how long, and under which key.
    cache:
      # Whether the site is cached. Off: every request goes to the origin and nothing is stored.
      enabled: true
      # Whether a response with Last-Modified but without a lifetime gets a heuristic one (RFC 9111
      # section 4.2.2). Off: a response without a lifetime is not stored, unless it has `public` or
      # `no-cache`, or `default_ttl` lists its status.
      heuristic: false
      # The heuristic lifetime, as a percentage of the time since Last-Modified.
      heuristic_percent: 10
      # Upper limit of the heuristic lifetime.
      heuristic_max: 10m
      # Upper limit of every lifetime, including those that the origin sets. 0: no limit.
      ttl_max: 0
      # Lower limit of the lifetimes that the origin sets, except 0. `ttl_max` takes precedence.
      ttl_min: 0
      # Lifetimes by status for responses that do not set one, as `{ 404: 10s, 301: 1h }`. Use it to
      # cache errors for a moment (negative caching). Neither these lifetimes nor heuristic ones
      # apply to a response that sets a cookie, or to a request with credentials or with cookies
      # other than `cookies.ignore`. The lifetime of 200 also applies to ranges (206).
      # default_ttl: { 404: 10s, 301: 1h }
      # Lifetimes by status that replace the origin's, as `{ 200: 1h, 404: 10s }`. `ttl: 1h` is
      # short for `{ 200: 1h }`, and `off` for none. Responses with `private` or `no-store` stay
      # unstored. A response that the origin has not made cacheable is treated as by `default_ttl`:
      # only for requests without credentials.
      # ttl: { 200: 1h, 404: 10s }
      # Whether `ttl` also applies to responses with `private`, `no-store` or Set-Cookie, and to
      # requests with cookies or credentials. Every client then gets the response that one client
      # has fetched, without Set-Cookie.
      share_private: false
      # Whether pages and data that do not say `public` are shared only among requests without
      # cookies or credentials, and their `s-maxage` is shortened. On for a site with `domain`, and
      # without a file. See concepts/caching.md.
      cautious: false
      # How cookies in requests affect the cache.
      # cookies:
      #   # Cookies that make a response personal, by name, as `wordpress_logged_in_*`. The edge
      #   # neither answers a request with such a cookie from the cache nor stores the response. `*`
      #   # matches any characters.
      #   # personal: ["wordpress_logged_in_*"]
      #   # Cookies that no response depends on, by name, as `_ga*`. Requests that differ only in
      #   # these cookies are the same to the cache, also with `Vary: Cookie`. The edge removes the
      #   # cookies from every GET and HEAD request that the cache may answer, so the origin does
      #   # not see them there. `!` in front keeps a cookie: `["!lang"]` ignores all others.
      #   ignore: ["_ga*"]
      # Whether a response with Set-Cookie is stored (RFC 9111 section 7.3). `never`: not stored,
      # because the cookie may be the session of one visitor. `strip`: stored without its
      # Set-Cookie. `public`: stored with it, but only if the response has `public`, `s-maxage` or a
      # targeted field (RFC 9213). `explicit`: stored with it if the origin sets a lifetime.
      set_cookie: never
      # Whether the edge obeys Cache-Control and Pragma in requests (RFC 9111 section 5.2.1). Off: a
      # client cannot force a request to the origin.
      honour_client: true
      # Whether the edge stores a 206 with a single range and completes it with later ranges.
      store_partial: true
      # How the query string enters the cache key. `keep`: unchanged. `sort`: with its parameters
      # sorted by name. `drop`: not at all. The origin receives the parameters that the key has, in
      # the same order.
      query: keep
      # Query parameters to remove from the cache key and from the request to the origin. `*`
      # matches any characters, as in `utm_*`. `!` in front keeps a parameter: `["!page"]` removes
      # all others.
      # query_drop: ["utm_*", gclid, fbclid]
      # Variants (see Vary) that are stored of one URL. A further variant replaces the oldest one.
      # One that rules make from a request's values does so only when it is requested again.
      vary_max: 64
      # Largest number of header names in Vary. A response with more names is not stored.
      vary_names: 8
      # Whether the edge reduces Accept-Encoding to zstd, br and gzip, as far as the client accepts
      # them. A response with `Vary: Accept-Encoding` then has few variants. The origin receives the
      # reduced header.
      normalise_accept_encoding: true
      # Whether the edge sorts the languages in Accept-Language that have equal weight. Off by
      # default, because some origins prefer the first one.
      normalise_accept_language: false
      # Tags that are remembered of one response, from all fields with tags together. A response
      # with more tags is purged by every purge of a tag.
      tags_max: 256
      # Response headers that list purge tags, besides the usual ones. Spaces or commas separate the
      # tags.
      # tag_headers: [X-Amz-Meta-Tags]
      # Whether clients see headers with tags, such as Surrogate-Key. Off: the edge removes them.
      show_tags: false
      # Request headers whose values are part of every cache key of the site, even if the origin
      # does not name them in Vary.
      # key_headers: [X-Device]
      # Cookies whose values are part of the cache key, such as `[currency]`. The origin always
      # receives them, and they do not make a request personal.
      # key_cookies: [currency]
      # How long the edge remembers, after the last request, that responses of a URL cannot be
      # shared. During this time its requests go to the origin without waiting for one another.
      hit_for_miss: 10s
      # How long after its lifetime a response may be served stale while the edge revalidates it in
      # the background (RFC 5861). A value in the response itself takes precedence.
      stale_while_revalidate: 0
      # How long after its lifetime a response may be served stale when the origin fails (RFC 5861):
      # no connection, no answer in time, or status 502, 503 or 504. A value in the response itself
      # takes precedence, and covers status 500 too.
      stale_if_error: 1d
      # Further cases in which the two stale periods above apply. `s-maxage`: to responses with this
      # directive, which RFC 9111 forbids. `500`: when the origin answers with this status.
      # stale_despite: [s-maxage, 500]
      # How long a request waits for a slow origin while `stale_if_error` allows a stale response.
      # After that the client gets the stale response, and the origin's response updates the cache
      # when it arrives. 0: the request waits as long as the timeouts in `upstream` allow.
      stale_wait: 4s
      # Whether requests for the same key share one fetch (request collapsing). Requests that are
      # likely to get personal responses do not wait for each other in any case. Off: each request
      # asks the origin.
      collapse: true
      # How long a collapsed request waits for the response header of the shared fetch. After that
      # the waiting requests share a new fetch. If that is too slow as well, and no similar response
      # was shareable, each asks the origin itself.
      collapse_wait: 15s
      # When every client of a fetch has disconnected, the edge fetches and stores the rest only if
      # at most this many bytes are missing. Otherwise it ends the fetch. A body of unknown length
      # may have this many bytes in all.
      finish_missing: 16MiB
      # Requests for one response, at the time of its fetch, after which the fetch is finished in
      # any case.
      finish_requests: 5
      # A range request can be served from a running fetch of the whole body. The request waits for
      # that fetch if the range begins at most this many bytes after what has already arrived.
      # Otherwise the edge asks the origin for the range.
      range_ahead: 1MiB
      # Size of the slices in which the edge fetches and stores large bodies that are requested by
      # range. At least 64KiB, and a multiple of `cache.ssd.chunk`. 0: no slices; the edge asks the
      # origin for the range that the client requested.
      slice: 1MiB
      # Smallest body that is sliced. The origin must send a strong validator, and answer a range
      # request with 206.
      slice_from: 2MiB
      # Largest body that is stored. 0: the limits in the edge's `cache` apply.
      max_object: 0
      # Largest number of ranges in one request. If a request has more, the edge ignores its Range
      # header and sends the whole body.
      max_ranges: 16
      # The response header Cache-Status (RFC 9211). `off`: not sent. `on`: sent. `key`: sent with
      # the cache key.
      cache_status: on
    # Headers that tell the origin about the client, and the client about the edge.
    forwarding:
      # Networks of proxies that this site trusts, in addition to `listen.trusted_proxies`.
      # trusted_proxies: [192.0.2.10]
      # Replaces `listen.client_address_header` for this site. Empty: the listener's header applies.
      # client_address_header: X-Real-IP
      # Whether the origin receives X-Forwarded-For, -Proto, -Host and -Port. The edge removes these
      # headers from requests of clients that are not trusted proxies. For a trusted proxy the edge
      # appends to X-Forwarded-For. -Host and -Port always have the values of the request itself,
      # because the cache key has them. A proxy in front of the edge must therefore leave Host
      # unchanged.
      x_forwarded: true
      # Whether the origin receives Forwarded (RFC 7239).
      forwarded: false
      # Header that carries the request id to the origin. Empty: no header. The access log and the
      # edge's error pages show the same id.
      request_id: X-Request-ID
      # Whether every response to a client has the request id, in the same header. Error pages of
      # the edge always have it.
      request_id_response: false
      # Whether the edge replaces the origin's address and base path in Location, Content-Location
      # and Refresh with the scheme and host that the client used. A redirect within the site also
      # gets back the prefix that `strip_prefix` has removed.
      rewrite_redirects: false
    # Whether requests to upgrade the connection (WebSocket, and what `upgrades` names) are
    # forwarded. Off: the edge answers such a request without the upgrade.
    upgrade: true
    # Whether the origins serve gRPC. The edge then speaks HTTP/2 to them, keeps the deadlines of
    # calls, and lets calls be silent. See serve/protocols.md. In a fleet, add it only when every
    # edge runs a release that knows it.
    grpc: false
    # Which clients get 103 Early Hints. See serve/protocols.md. In a fleet, add it only when every
    # edge runs a release that knows it.
    early_hints:
      # Clients that get the origin's own 103. `browsers`: requests over HTTP/2 with
      # `Sec-Fetch-Mode: navigate`. Some HTTP/1.1 clients take a 103 for the final response.
      pass: all
      # Clients that get a 103 which the edge makes from the Link fields of earlier responses, while
      # it waits for the origin.
      make: browsers
      # How long the edge uses the links of a page after the last response that had them.
      keep: 1d
      # Total size of the links that the edge remembers for one page. Further links are left out.
      size: 2KiB
    # Methods that the site allows. Others get 405. Empty: all except CONNECT and TRACE, which are
    # always refused.
    # methods: [GET, HEAD, POST]
    # Clients that may purge this site by PURGE, BAN or PURGEKEYS, which otherwise get 405. See
    # operate/control-plane.md.
    # purge:
    #   # Networks from which clients may purge. Behind `trusted_proxies` the address of the real
    #   # client counts. Without this key and `clients`: any address, but then a token is required.
    #   networks: [192.0.2.0/24]
    #   # Up to 16 host names of further clients that may purge, such as the app's container. The
    #   # edge resolves them for each purge from outside `networks`.
    #   # clients: [web]
    #   # SHA-256 digests of tokens, 64 hex digits each (`printf %s TOKEN | sha256sum`). A client
    #   # must send one of the tokens, as `Authorization: Bearer TOKEN`. Empty: clients in
    #   # `networks` need no token.
    #   # tokens: ["9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"]
    # Largest request body for this site, at most `limits.body`. A larger one gets 413. 0:
    # `limits.body` applies.
    body_limit: 0
    # Error pages that the edge itself sends.
    error_pages:
      # Whether errors of the edge have a small HTML page that says which side failed. Off: an empty
      # body.
      enabled: true
      # Folder with your own error pages: `502.html` for one status, `5xx.html` for a whole class.
      # The edge reads them at start and on reload.
      # directory: error-pages
    # Headers that the origin receives in place of the client's, such as `{ X-Real-IP: "{client}"
    # }`. An empty value removes the client's header, or with `*` in the name all that match.
    # `+Name` adds a line. Values are templates; see serve/rewrites.md.
    # request_headers: { X-Tenant: blue }
    # Headers that clients receive in place of the origin's, such as `{ X-Frame-Options: DENY,
    # Server: "" }`, written like `request_headers`. Stored responses are not changed, so a new
    # value counts at once. A lifetime in Cache-Control, CDN-Cache-Control or Expires does not apply
    # to errors (4xx, 5xx).
    # response_headers: { X-Frame-Options: DENY, Server: "" }
    # The edge answers with a redirect and does not ask the origin. `redirect: /archive/*` is short
    # for `redirect: { to: "/archive/{1}{query}" }`. In a rule, `off` cancels earlier redirects.
    # redirect:
    #   # Where the client is sent: a path or a URL, as a template such as
    #   # `https://www.example.test{path}{query}`. The query is kept only where `{query}` stands.
    #   # See serve/rewrites.md.
    #   to: "https://www.example.test{path}{query}"
    #   # Status of the redirect: 301 or 308 (permanent), 302, 303 or 307 (for now). 307 and 308
    #   # keep the method.
    #   status: 302
    # File of redirects: CSV with `from,to` or `from,to,status`, an export of Cloudflare or a
    # WordPress plugin, or Netlify's `_redirects`. The edge reads it at start and on reload. See
    # serve/redirect-lists.md.
    # redirect_map: redirects.csv
    # The edge answers with this response and does not ask the origin. `respond: 204` is short for
    # `respond: { status: 204 }`. In a rule, `off` cancels an earlier one.
    # respond:
    #   # Status of the response.
    #   status: 200
    #   # Headers of the response. Values are templates. Content-Type defaults to `text/plain;
    #   # charset=utf-8`.
    #   # headers: { Content-Type: application/json }
    #   # Body of the response, as a template. Values are escaped for HTML, XML or JSON, according
    #   # to Content-Type.
    #   # body: '{"status": "ok"}'
    # Path and query that the origin receives, as a template: `/v2/{1}`, or `/v2/*` for short. The
    # client's query is kept unless the template has `?` or `{query}`. `off` or empty: no rewrite.
    # See serve/rewrites.md.
    # rewrite: "/v2{path}"
    # Leading path segments that the origin does not receive, such as `/api`. Does not apply where
    # `rewrite` does.
    # strip_prefix: /api
    # File name that is appended to paths that end in `/`, such as `index.html`.
    # index: index.html
    # The edge answers CORS preflights and sets the CORS headers, in place of the origin. `cors:
    # "*"` is short for `cors: { origins: "*" }`. In a rule, `off` leaves CORS to the origin.
    # cors:
    #   # Sites whose pages may read the responses: `https://app.example.test`,
    #   # `https://*.example.test`, `http://localhost:*`, or `*` for all.
    #   origins: [https://app.example.test]
    #   # Methods that preflights allow. Empty: the method that the browser asks for.
    #   # methods: [GET, PUT]
    #   # Request headers that preflights allow. Empty: the headers that the browser asks for.
    #   # headers: [Authorization]
    #   # Response headers that scripts may read, besides the standard ones.
    #   # expose: [ETag]
    #   # Whether pages may send cookies and read the responses to them. Needs named `origins`.
    #   credentials: false
    #   # How long a browser may cache the answer to a preflight.
    #   max_age: 2h
    # Rules on the origin's responses. The list of a rule replaces the site's. See
    # serve/response-rules.md.
    # on_response:
    #     # Conditions on the response. The rule applies if all keys that are set hold. Of a list
    #     # one entry is enough.
    #     # when:
    #     #   # Statuses, such as `404` or `[403, 5xx]`. 200 also covers ranges (206). For `next`, a
    #     #   # failed connection counts as 502 and a timeout as 504.
    #     #   # status: [404, 5xx]
    #     #   # Response headers, written as in the `when` of a rule: `Set-Cookie=*context*`.
    #     #   # `X-Id={header:X-Id}` compares with a request header of `cache.key_headers`, and
    #     #   # `Set-Cookie={cookie:NAME}` holds if the response sets a cookie of
    #     #   # `cache.key_cookies` to the request's value.
    #     #   # header: [X-Fallback]
    #     # Exceptions, written as in `when`. The rule does not apply if one of the keys that are
    #     # set holds.
    #     # unless:
    #     #   # Statuses, such as `404` or `[403, 5xx]`. 200 also covers ranges (206). For `next`, a
    #     #   # failed connection counts as 502 and a timeout as 504.
    #     #   # status: [503]
    #     #   # Response headers, written as in the `when` of a rule: `Set-Cookie=*context*`.
    #     #   # `X-Id={header:X-Id}` compares with a request header of `cache.key_headers`, and
    #     #   # `Set-Cookie={cookie:NAME}` holds if the response sets a cookie of
    #     #   # `cache.key_cookies` to the request's value.
    #     #   # header: ["Content-Type=*json*"]
    #     # Whether the response may be stored. Off: it is neither stored nor shared.
    #   - store: true
    #     # Lifetime that replaces the origin's, as `cache.ttl` does. 0: unchanged.
    #     ttl: 0
    #     # Changes to the headers that clients receive, applied after the site's
    #     # `response_headers`.
    #     response_headers: { X-Robots-Tag: noindex }
    #     # Status that clients receive. 0: unchanged.
    #     status: 0
    #     # Whether clients receive the site's error page for the status (`error_pages`) in place of
    #     # the origin's body.
    #     page: false
    #     # The edge discards the response and asks again, for GET and HEAD. `next: URL` is short
    #     # for `next: { origins: [{ url: URL }] }`, and `next: /path` for `next: { rewrite: /path
    #     # }`.
    #     # next:
    #     #   # The servers to ask. Default: the same origins again.
    #     #   # origins:
    #     #   #     # `http://host[:port]` or `https://host[:port]`, optionally with a path. The
    #     #   #     # path is put in front of the path of every request. The host
    #     #   #     # `_http._tcp.example.test` stands for the servers that SRV records name.
    #     #   #     # `unix:/run/app.sock` names a Unix socket.
    #     #   #   - url: https://mirror.example.test
    #     #   #     # Weight of this origin. An origin with weight 2 gets about twice as many
    #     #   #     # requests as one with weight 1. 0: the origin keeps its sticky sessions, and
    #     #   #     # gets other requests only if no other origin can.
    #     #   #     weight: 1
    #     #   #     # Limits of the load that the whole fleet puts on the origin. Each edge keeps to
    #     #   #     # its share. See serve/origins.md.
    #     #   #     budget:
    #     #   #       # Requests per second that the origin gets at most from all edges together. 0:
    #     #   #       # no limit.
    #     #   #       requests: 0
    #     #   #       # Requests that run at the origin at the same time at most, from all edges
    #     #   #       # together. An edge may always run one. 0: only `upstream.connections` counts.
    #     #   #       connections: 0
    #     #   #     # Whether this origin is a backup. The edge uses a backup while no other origin
    #     #   #     # of the site is available, or has all of its requests back
    #     #   #     # (`upstream.slow_start`). A GET or HEAD that the other origins answer with 502,
    #     #   #     # 503 or 504 is repeated at a backup, and requests that keep failing there move
    #     #   #     # to it.
    #     #   #     backup: false
    #     #   #     # The origin is a private S3-compatible bucket, and the edge signs its requests
    #     #   #     # (SigV4). `s3: FILE` is short for `s3: { credentials: FILE }`. See
    #     #   #     # serve/buckets.md.
    #     #   #     # s3:
    #     #   #     #   # File with `aws_access_key_id`, `aws_secret_access_key` and optionally
    #     #   #     #   # `aws_session_token`, in the format of `~/.aws/credentials`. The edge reads
    #     #   #     #   # the file again when it has changed.
    #     #   #     #   credentials: bucket-credentials
    #     #   #     #   # Region of the bucket. Default: the region in the url's host name or in the
    #     #   #     #   # credentials, or else `us-east-1`.
    #     #   #     #   # region: eu-west-1
    #     #   # Folder to ask, like the site's `root`.
    #     #   # root: /srv/site/private
    #     #   # Path and query to ask for, written like the site's `rewrite`. `{response:NAME}` is a
    #     #   # header of the discarded response. Default: the path and query of the first attempt.
    #     #   # rewrite: "/archive{path}"
    #     #   # Like the site's `host_header`, which is the default.
    #     #   # host_header: origin
    #     # Servers to which the edge follows a redirect, such as `https://*.blobs.example.test`.
    #     # `self`: the origin that sent the redirect. Other servers receive no credentials.
    #     # follow: ["https://*.blobs.example.test"]
    # Whether the edge processes Edge Side Includes in responses. Turn it on only for pages that
    # contain no unescaped text of users. See serve/esi.md.
    esi: false
    # Bytes per second at which the edge sends one response body. The first second's bytes go at
    # once. 0: no limit.
    download_rate: 0
    # Requests with their expected outcomes. A configuration whose tests fail is refused. See
    # serve/explain.md.
    # tests:
    #     # URL of the request, or its path and query on the site's first host over https.
    #   - url: /api/users
    #     # Method of the request.
    #     method: GET
    #     # Headers of the request.
    #     # headers: { Cookie: lang=de }
    #     # Address of the client. Default: 192.0.2.1.
    #     # client: 10.0.0.1
    #     # Country of the client. Default: unknown.
    #     # country: DE
    #     # The expected outcome. All keys that are set must hold.
    #     expect:
    #       # `cache`: the request may use the cache. `pass`: it bypasses the cache. `local`: the
    #       # edge answers it itself. `protected`: `require` or a mandatory client certificate
    #       # applies, which excludes the others.
    #       outcome: any
    #       # Status with which the edge itself answers. 0: any.
    #       status: 0
    #       # Primary cache key.
    #       # key: https://www.example.test/api/users
    #       # The url of one of the origins that may receive the request.
    #       # origin: http://127.0.0.1:3000
    #       # Path and query that the origin receives.
    #       # target: /users
    #       # Headers that the origin receives. An empty value means that the header is absent.
    #       # request_headers: { X-Tenant: blue }
    #       # Headers that the edge sets in the response, such as Location. An empty value means
    #       # that it sets none.
    #       response_headers: { X-Frame-Options: DENY }
    # Keys of the site that have other values for some requests. The edge reads the rules from top
    # to bottom. If several matching rules set a key, the last one wins; headers count one by one,
    # and `require` adds up. See serve/rules.md.
    # rules:
    #     # Paths to which the rule applies: one pattern, or a list of which one must match. `*`
    #     # matches any characters, `/` too. The pattern is compared with the whole path, without
    #     # the query, in the normal form that the cache key has. After `~` follows a regular
    #     # expression, and after `~*` one that ignores case. Empty: every path.
    #     # path: [/admin/*, "*.php"]
    #     # Conditions on the request. The rule applies if all keys that are set hold. Of a list one
    #     # entry is enough.
    #   - when:
    #       # Paths, written like the rule's own `path`.
    #       # path: ["*.html"]
    #       # Scheme of the client's connection, as the edge or a trusted proxy in front of it saw
    #       # it.
    #       scheme: any
    #       # Host names that the client asked for.
    #       # host: [example.test]
    #       # Methods, in capital letters.
    #       # method: [GET, HEAD]
    #       # Request headers: `X-Device` for a header that is there, `X-Device=mobile*` for one
    #       # whose value matches the pattern. After `=~` follows a regular expression, and after
    #       # `=~*` one that ignores case.
    #       # header: ["X-Device=mobile*"]
    #       # Cookies: `session` or `wordpress_logged_in_*` for a cookie that is there, `lang=de`
    #       # for one whose value matches.
    #       # cookie: [session, "lang=de"]
    #       # Query parameters: `preview` for a parameter that is there, `page=1*` for one whose
    #       # value matches.
    #       # query: [preview]
    #       # Networks that the client's address is in.
    #       # network: [10.0.0.0/8]
    #       # Countries that the client is in, according to `geo.databases` and `places`. `unknown`:
    #       # neither has the client's country.
    #       # country: [DE, AT]
    #       # Continents that the client is on: AF, AN (Antarctica), AS, EU, NA, OC, SA or
    #       # `unknown`.
    #       # continent: [EU]
    #       # Numbers of the networks (autonomous systems) that the client's address belongs to, or
    #       # `unknown`.
    #       # asn: [64500]
    #     # Exceptions, written as in `when`. The rule does not apply if one of the keys that are
    #     # set holds.
    #     unless:
    #       # Paths, written like the rule's own `path`.
    #       # path: [/admin/public/*]
    #       # Scheme of the client's connection, as the edge or a trusted proxy in front of it saw
    #       # it.
    #       scheme: any
    #       # Host names that the client asked for.
    #       # host: [example.test]
    #       # Methods, in capital letters.
    #       # method: [GET, HEAD]
    #       # Request headers: `X-Device` for a header that is there, `X-Device=mobile*` for one
    #       # whose value matches the pattern. After `=~` follows a regular expression, and after
    #       # `=~*` one that ignores case.
    #       # header: ["X-Device=mobile*"]
    #       # Cookies: `session` or `wordpress_logged_in_*` for a cookie that is there, `lang=de`
    #       # for one whose value matches.
    #       # cookie: [session, "lang=de"]
    #       # Query parameters: `preview` for a parameter that is there, `page=1*` for one whose
    #       # value matches.
    #       # query: [preview]
    #       # Networks that the client's address is in.
    #       # network: [10.0.0.0/8]
    #       # Countries that the client is in, according to `geo.databases` and `places`. `unknown`:
    #       # neither has the client's country.
    #       # country: [DE, unknown]
    #       # Continents that the client is on: AF, AN (Antarctica), AS, EU, NA, OC, SA or
    #       # `unknown`.
    #       # continent: [EU]
    #       # Numbers of the networks (autonomous systems) that the client's address belongs to, or
    #       # `unknown`.
    #       # asn: [64500]
    #     # The settings for requests to which the rule applies: any key of a site except `name`,
    #     # `hosts`, `rules` and `tests`.
    #     cache:
    #       enabled: false
    # Whether the edge compresses text for clients, with brotli, zstd or gzip. The origin is then
    # asked for uncompressed pages and scripts. See serve/compression.md. In a fleet, add it only
    # when every edge runs a release that knows it.
    compress: false
    # Media types that `compress` covers besides the built-in ones, such as
    # `[application/x-protobuf, "model/*"]`. A type with `!` in front is never compressed.
    # compress_types: [application/x-protobuf]
    # Paths that are releases of one file, such as `/assets/app-*.js`. A browser that has one of
    # them gets only the difference to the next (RFC 9842). Needs `compress`. Mostly set by a rule.
    # Empty: no deltas.
    # deltas: ""
    # Protocols besides WebSocket to which clients may upgrade a connection, by name and without a
    # version, such as `[tcp]` for Docker or `[spdy]` for kubectl. Anything else is answered without
    # the upgrade, and so is everything if `upgrade` is off. `h2c`, `http` and `tls` are refused,
    # because they would carry requests past the site's rules.
    # upgrades: [tcp]
    # The edge answers with this status, and neither looks into the cache nor asks the origin. 451:
    # unavailable for legal reasons. Mostly set by a rule.
    deny: off
    # Requirements that a client must meet to get an answer, from the cache too. All keys that are
    # set must hold, and so must the `require` of the site and of every rule that matches. See
    # serve/access.md. In a fleet, add it only when every edge runs a release that knows it.
    # require:
    #   # The client's address must be in one of these networks. Behind `trusted_proxies` the
    #   # address of the real client counts.
    #   network: [10.0.0.0/8]
    #   # The client must be in one of these countries, according to `geo.databases` and `places`. A
    #   # client whose country is not known is refused, unless the list has `unknown`.
    #   # country: [DE, AT]
    #   # The request needs a signed URL or signed cookies, in the format of CloudFront or of
    #   # Akamai. `signature: FILE` is short for `signature: { keys: FILE }`.
    #   # signature:
    #   #   # File with the keys: public keys in PEM (RSA or EC) for CloudFront's format, and
    #   #   # secrets as lines of hex digits for Akamai's. Any of them may have signed. The edge
    #   #   # reads the file again when it has changed.
    #   #   keys: url-keys.pem
    #   #   # Name of the query parameter or cookie that holds a token in Akamai's format.
    #   #   token_name: __token__
    #   # The request needs a JSON Web Token.
    #   # jwt:
    #   #   # File with the keys: a JSON Web Key Set, or public keys in PEM and secrets as lines of
    #   #   # hex digits. The edge reads the file again when it has changed.
    #   #   # keys: issuer-keys.json
    #   #   # URL of a JSON Web Key Set, in place of `keys`. With `{kid}` after the host, the URL of
    #   #   # each key in PEM.
    #   #   # keys_url: https://login.example.test/.well-known/jwks.json
    #   #   # Authorities (PEM) that are trusted for fetching keys. Empty: the system's.
    #   #   # ca: issuer-ca.pem
    #   #   # How often the edge fetches a key set.
    #   #   refresh: 5m
    #   #   # The value that the claim `iss` must have, or a list of such values. Without `keys` and
    #   #   # `keys_url` the edge finds each issuer's keys by OpenID discovery.
    #   #   issuer: https://login.example.test/
    #   #   # The value that the claim `aud` must have or contain, or a list of such values. In a
    #   #   # token without `aud`, the claim `client_id` or `azp` counts. Empty: tokens for every
    #   #   # app are accepted.
    #   #   # audience: shop-api
    #   #   # The value that `signer` in the token's header must have: the ARN of your AWS
    #   #   # Application Load Balancer.
    #   #   # signer: arn:aws:elasticloadbalancing:eu-west-1:123456789012:loadbalancer/app/shop/1
    #   #   # Further claims that must all hold: `email` for a claim that is there, `role=admin` for
    #   #   # one whose value matches the pattern. Of an array, and of the words of `scope` and
    #   #   # `scp`, one is enough. `realm_access.roles` names a claim within another.
    #   #   # claims: ["scope=orders"]
    #   #   # How far the clock of the issuer may differ from that of the edge, for `exp` and `nbf`.
    #   #   leeway: 30s
    #   #   # Request header that holds the token, such as `Cf-Access-Jwt-Assertion`. Empty:
    #   #   # `Authorization: Bearer`.
    #   #   # header: Cf-Access-Jwt-Assertion
    #   #   # Cookie that holds the token of a request without `Authorization: Bearer`.
    #   #   # cookie: id_token
    #   #   # Query parameter that holds the token of a request without `Authorization: Bearer`, as
    #   #   # for a WebSocket.
    #   #   # query: access_token
    #   #   # Headers in which the origin receives claims, such as `{ X-User: sub }`. These requests
    #   #   # bypass the cache. The edge removes these headers from all requests that clients send
    #   #   # to the site.
    #   #   # headers: { X-User: sub }
    #   #   # Whether the origin receives the token too. These requests bypass the cache.
    #   #   pass_token: false
    #   # The request needs a name and a password (Basic authentication). `login: FILE` is short for
    #   # `login: { users: FILE }`.
    #   # login:
    #   #   # File with names and hashed passwords, as `htpasswd -B` writes it. The edge reads the
    #   #   # file again when it has changed.
    #   #   users: admins
    #   #   # Name of the protected area. Some browsers show it.
    #   #   realm: Restricted
    #   #   # Header in which the origin receives the user's name. These requests bypass the cache.
    #   #   # The edge removes this header from all requests that clients send to the site.
    #   #   # user_header: X-User
    #   #   # Whether the origin receives the Authorization header too, for an app that checks the
    #   #   # same password. These requests bypass the cache.
    #   #   pass_password: false
    #   # Another service decides about the request (forward authentication). `forward: URL` is
    #   # short for `forward: { url: URL }`. See serve/forward-auth.md.
    #   # forward:
    #   #   # URL that the edge asks with GET, or `unix:/socket:/path`. A 2xx admits the request.
    #   #   # The client receives a redirect or a 4xx as it is.
    #   #   url: http://127.0.0.1:4180/oauth2/auth
    #   #   # Parts of the request that the service receives, and by which its answer is cached:
    #   #   # `method`, `url`, `client`, `header:NAME`, `header:NAME=VALUE` and `cookie:PATTERN`.
    #   #   # Default: the first three, all cookies, Authorization, Accept and X-Requested-With.
    #   #   # send: ["cookie:_oauth2_proxy*"]
    #   #   # Headers of the answer that the origin receives, such as `[Remote-User]`. These
    #   #   # requests bypass the cache, unless `cache.key_headers` names the headers. The edge
    #   #   # removes these headers from all requests that clients send to the site, except
    #   #   # Authorization.
    #   #   # headers: [X-Auth-Request-Email]
    #   #   # Where a browser is redirected after a 401, as a template:
    #   #   # `/oauth2/start?rd={path}{query}`. Empty: the client receives the 401.
    #   #   # login: "/oauth2/start?rd={path}{query}"
    #   #   # How long an admission without a lifetime of its own is cached. A logout takes this
    #   #   # long to take effect.
    #   #   ttl: 0
    #   #   # How long the edge waits for the answer. After that the request gets 503.
    #   #   timeout: 5s
    #   #   # CA certificates that verify an https `url`. Default: those of the system.
    #   #   # ca: auth-ca.pem
    #   # Paths to which this `require` does not apply, such as `/health`.
    #   # except: [/health]
    #   # Whether a CORS preflight needs no signature, token, password or `forward` check; browsers
    #   # send no credentials with it. Turn this on only if your app answers OPTIONS without
    #   # content. `network` and `country` still apply.
    #   pass_preflights: false
    # Whether the origin gets the header Client-Geo, which says where the client is. See
    # operate/geoip.md.
    client_geo: false
    # Whether the site has metrics of its own wherever it stands in the list. See `metrics.sites`.
    # In a fleet, add it only when every edge runs a release that knows it.
    own_metrics: false
    # Regions to which clients of this site are sent. The key applies in the document of a fleet,
    # for steering. Default: all regions. See concepts/steering.md.
    # serve_from:
    #   # Names of regions that may serve the site. Empty: all regions.
    #   # regions: [eu-west, us-east]
    #   # Countries whose regions may serve the site. Empty: all countries. With `regions`, a region
    #   # needs both.
    #   # countries: [IE, US]
    #   # Whether clients get the addresses of `steering.anycast` besides those of their region.
    #   # Browsers try them when the region does not answer.
    #   anycast: false
    #   # Whether clients get an address of the region next to theirs too, behind those of their
    #   # own. Browsers try it when their region does not answer. See operate/dns.md.
    #   next: false
    # Redirects clients that DNS has brought to a region far from them. The key applies in the
    # document of a fleet, with `steering`. See concepts/steering.md.
    region_redirect:
      # Whether the edge redirects a client (307), once, to the region that steering assigns to it,
      # if that is another region. Needs `host`. Answered in place: requests with cookies other than
      # `cache.cookies.ignore`, with credentials, or by scripts, which a browser would not repeat at
      # another host.
      enabled: false
      # Name of the site in a single region: `{region}.{host}`, `{region}-{host}` or such as
      # `{region}.dl.example.test`. `{region}` stands for the name of the region, `{host}` for the
      # host that the client asked for. Edges answer at these names as at the host itself, so apply
      # it to all edges before you set `enabled`. Not in rules.
      # host: ""
      # Only responses whose whole body has at least this size are worth a redirect. 0: all, and
      # neither the cache nor the origin is asked first.
      min_body: 0
    # Rate limits: requests beyond one of them get 429. One limit needs no list around it. The
    # `limit` of a rule replaces the site's. See serve/rate-limits.md. In a fleet, add it only when
    # every edge runs a release that knows it.
    # limit:
    #     # Requests that may pass in a period, such as `100/1m`. Without `burst`, no span of that
    #     # length has more.
    #   - rate: 100/1m
    #     # Which requests count together. `client`: those of one address, or of one IPv6 /64.
    #     # `header:NAME`, `cookie:NAME`, `query:NAME`, `claim:NAME`: those with one value of this
    #     # header, cookie, parameter or verified claim; requests without it count by client.
    #     # `path`: those for one path. `site`: all. A list counts each combination apart.
    #     # by: client
    #     # `requests`: every request counts. `misses`: only those for which the origin is asked.
    #     # Beyond the limit they get a stale copy where `cache.stale_if_error` allows one.
    #     count: requests
    #     # `edge`: each edge counts by itself. `region`: the edges of a region count together.
    #     across: edge
    #     # Requests that may pass at once. Further ones then pass evenly, at `rate` (a token
    #     # bucket). 0: all of `rate` may pass at once, and each request counts for one whole period
    #     # (a sliding window).
    #     burst: 0
    #     # Clients that this limit neither counts nor refuses.
    #     # exempt: [10.0.0.0/8]
    #     # Whether requests beyond the limit are refused. Off: they pass, and only the access log
    #     # and the metrics show them.
    #     enforce: true
    #     # Whether responses tell the client of this limit, in RateLimit-Policy and RateLimit.
    #     headers: true
    #     # Name of the limit in these headers and in the access log. Limits of one site with the
    #     # same name share their counts. Default: the rate, and the counts are not shared.
    #     # name: api
    # Whether an overloaded edge may refuse these requests. Turn it off in a rule, for the few paths
    # that must always be answered. See operate/capacity.md. In a fleet, add it only when every edge
    # runs a release that knows it.
    shed: true
# Files with further sites, such as `sites/*.yaml`, relative to this file. A file holds one site, a
# list of sites, or the keys `sites` and `include`. A reload reads them again. See
# operate/secrets.md.
# include: [sites/*.yaml]
# The metrics of single sites. See operate/monitoring.md.
metrics:
  # How many sites have metrics of their own, counted from the top of the list of sites. Sites with
  # `own_metrics` have them too. All others are counted together, as site `other`.
  sites: 100
# The access log, with one line per request.
access_log:
  # File to which the edge appends the access log. SIGHUP makes the edge open the file again. `-`
  # means standard output. Empty: no access log.
  # path: /var/log/meridian/access.log
  # `json`: one JSON object per line, with every field. `combined`: the Combined Log Format of
  # Apache and nginx. `text`: a short line for people, with time, client, status, method, URL, cache
  # result, bytes and duration.
  format: json
  # Memory for log lines of all workers that are not on disk yet. When the buffer is full, new lines
  # are dropped and counted. A request never waits for the log.
  buffer: 1MiB
  # The edge logs one in this many requests, chosen at random. The line's `weight` is this number. A
  # request that ended in an error of the server (5xx) always has a line. Needs `format: json` above
  # 1.
  sample: 1
  # How addresses of clients are shown, in the access log and in traces. `shortened`: the network
  # alone, with 24 bits of an IPv4 address and 48 of an IPv6 address. `none`: not at all.
  addresses: whole
  # Query parameters whose values are shown as `***`, in `path` and `referer` of every format, and
  # in traces. Names are compared without regard to case.
  # hide_query: [email, session]
# Traces of requests, for a collector that speaks OpenTelemetry's protocol. See operate/tracing.md.
# tracing:
#   # URL of the collector, which must accept OTLP over HTTP as JSON. `http://127.0.0.1:4318` stands
#   # for that server's `/v1/traces`; a url with a path is used as it is.
#   endpoint: http://127.0.0.1:4318
#   # Share of the requests that are traced, chosen at random. Where a trusted proxy or another edge
#   # has begun the trace, its choice counts instead.
#   ratio: 0.001
#   # A request whose response did not begin within this time is traced, whatever `ratio` says. 0s:
#   # no request is traced for being slow.
#   slow: 1s
#   # Traces per second, besides those of `ratio`, for requests that ended in an error of the server
#   # (5xx), were cut off by a failure, or were `slow`.
#   budget: 10
#   # Memory for spans that the collector has not taken yet. When it is full, new spans are lost and
#   # counted. A request never waits for the collector.
#   buffer: 4MiB
#   # Time that the collector has to answer. After that the edge sends the same spans again.
#   timeout: 5s
#   # Headers for the collector, such as `Authorization`.
#   # headers: { Authorization: "Bearer ..." }
#   # Certificate authorities (PEM) of a collector with https. Default: those of the system.
#   # ca: collector-ca.pem
#   # The `service.name` of the spans.
#   service: meridian-edge
#   # Query parameters whose values are not shown in spans, besides those of
#   # `access_log.hide_query`.
#   # hide_query: [sig, token]
# Limits and timeouts of client connections.
limits:
  # Longest request line. A longer one gets 414.
  request_line: 8KiB
  # Total size of a request's header fields. A larger header gets 431.
  header: 32KiB
  # Number of a request's header fields. A request with more gets 431.
  header_count: 100
  # Largest request body. A larger one gets 413. 0: no limit. A site can set a smaller limit with
  # `body_limit`.
  body: 0
  # How long a client may take to send a request header, from its first byte. After that the request
  # gets 408.
  header_timeout: 10s
  # How long a client may pause while it sends a request body. After that the request gets 408.
  body_timeout: 30s
  # Bytes per second that a client must send of a request body, on average over `body_timeout`. A
  # slower request gets 408. Chunked bodies have no such limit, because they may be live. 0: no
  # limit.
  body_rate: 64B
  # How long a client may accept no data of a response. After that the connection is closed.
  write_timeout: 1m
  # Bytes per second that a client must accept of a response that waits for it, on average over
  # `write_timeout`. A slower connection is closed. Event streams have no such limit. 0: no limit.
  write_rate: 64B
  # How long a connection may stay open between two requests.
  idle_timeout: 75s
  # Requests after which a connection is closed. 0: no limit.
  requests_per_connection: 0
  # How long an upgraded connection (WebSocket) may carry no data in either direction. After that
  # the connection is closed.
  tunnel_timeout: 1h
  # Client connections that may be open at the same time. Further connections are closed at once and
  # counted. 0: as many as the limit on open files allows. With less than 4GiB of memory, the
  # default is one for each 48KiB.
  connections: 0
  # Levels of ESI fragments that may include one another.
  esi_depth: 3
  # Fragments of one ESI page, at all levels together.
  esi_fragments: 256
  # Size of one ESI page with all its fragments.
  esi_page: 16MiB
# Further limits of client connections that speak HTTP/2 or HTTP/3. See serve/protocols.md.
http2:
  # Requests that may run at the same time on one connection. Clients know the number and wait with
  # further requests.
  streams: 128
  # Most bytes of request bodies that one connection may send ahead of what origins have taken. One
  # request may use half of it. The window begins small and grows while origins take the bytes
  # quickly.
  upload_window: 16MiB
  # Requests of one connection that may be refused, or be reset by either side within 100 ms and
  # before their response begins. For a gRPC call, that time is half of its deadline, from 10 to 100
  # ms. The budget refills in 30 seconds, and by one for every four complete responses. A connection
  # that exceeds it is closed with GOAWAY.
  resets: 1000
  # Frames without a request or body bytes (PING, SETTINGS, WINDOW_UPDATE and the like) that one
  # connection may send. The budget refills in 30 seconds, and with every request and the bytes of
  # every response. A connection that exceeds it is closed with GOAWAY.
  control_frames: 10000
# Settings of the listeners that have `tls.http3`. See serve/http3.md.
http3:
  # How long a client may remember that the edge serves HTTP/3 (`ma` in `Alt-Svc`).
  alt_svc_max_age: 1h
  # Unfinished QUIC handshakes of a listener from which new clients must first prove their address
  # (Retry), which costs them a round trip. With 0 every client must.
  retry_threshold: 1000
# Clients, or other keys, that the rate limits of all sites remember together. Each takes 100 to 600
# bytes. See serve/rate-limits.md. Changes at a restart.
rate_limit_keys: 200000
# When the edge refuses some requests to serve the others. See operate/capacity.md.
overload:
  # Processor time that a worker may need for the requests that wait for it. If the lag stays above
  # this value for twenty times as long, the worker offers fewer streams. From twice this lag the
  # worker refuses misses, and from eight times hits. 0: lag does not count.
  lag: 50ms
  # Lag counts only while at least so many requests wait for a worker.
  queue: 200
  # Memory that the process may use, with `cache.ram`. From 85 % of it the cache shrinks, from 90 %
  # the edge stores nothing and offers fewer streams, from 95 % it refuses misses, and from 99 %
  # hits. The free memory of the machine and of the control group always counts too. With less than
  # 4GiB at the start, default sizes are lower: see operate/capacity.md. 0: no further limit.
  memory: 0
  # Whether the edge acts on overload. Off: the edge only measures, for the metrics.
  enabled: true
# Share of the limit on open files that clients leave free for origins, the admin listener and the
# log. When no more than that is free, the edge closes the client connections that have been idle
# the longest, if that is longer than `limits.header_timeout`. If there are none, new connections
# get answers only to health checks and purges; the edge counts them and says so.
reserve: 0.25
# Networks that a control plane may use for origins and other edges, although they are refused by
# default. Refused are loopback, link-local, multicast and reserved addresses, the metadata services
# of clouds, and this edge itself. Loopback is also allowed while the edge listens on loopback only.
# Origins in this file are not checked.
# allow_origins: [127.0.0.0/8]
# Unix sockets that a control plane may use as origins, each by its exact path. All others are
# refused. Origins in this file are not checked.
# allow_origin_sockets: [/run/app/http.sock]
# Folders in which the fleet configuration may name files, after symbolic links and `..` are
# resolved. `[]`: none. `{ secret: NAME }` needs no entry, and files named in this file are not
# checked. For a new edge with `--join` the default is `/etc/meridian/files`. See
# operate/tenants.md.
# allow_files: [/etc/meridian/files]
# How the edge resolves the host names of origins.
resolver:
  # The DNS server to ask. Default: the servers in /etc/resolv.conf.
  # nameserver: 127.0.0.53:53
  # How long to wait for an answer.
  timeout: 3s
  # Shortest time for which an answer is cached.
  min_ttl: 1s
  # Longest time for which an answer is cached.
  max_ttl: 5m
# How long running requests may take after SIGTERM, or after a new process has taken over. After
# that their connections are closed. On SIGTERM, an edge that gets clients from DNS first serves
# until they have moved. With `domain` and without this key, a stop waits only 3 s.
drain_timeout: 30s
