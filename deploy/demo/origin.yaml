# The demo app's origin: static files, the generated resources under /_, and what caches may do with each.
# Cache-Control applies to browsers, CDN-Cache-Control (RFC 9213) only to the CDN. Browsers may not store the page's
# samples, so that every fetch in the table reaches the edge and shows what the edge did.
root: site
rules:
  - path: /**
    cache_control: no-cache
    surrogate_key: demo
    headers:
      - "CDN-Cache-Control: max-age=10, stale-while-revalidate=60, stale-if-error=3600"
      - "Content-Security-Policy: default-src 'self'; frame-ancestors 'none'"
      - "Referrer-Policy: same-origin"
  - path: /assets/**
    cache_control: public, max-age=3600
  - path: /fleet.json
    cache_control: no-store
    headers: ["CDN-Cache-Control: no-store"]
  - path: /demo/**
    cache_control: no-store
    surrogate_key: samples
