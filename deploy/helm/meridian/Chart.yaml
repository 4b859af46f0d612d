apiVersion: v2
name: meridian
description: An edge CDN with its control plane, the edges of one region, and name servers
type: application
version: 0.1.0
# The pods use a `sleep` action in `preStop`.
kubeVersion: ">=1.30.0-0"
