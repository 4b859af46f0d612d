# Clients come in here.
apiVersion: v1
kind: Service
metadata: { name: eu-clients }
spec:
  type: LoadBalancer
  # The edge sees the client's own address, and only nodes with a ready edge get clients.
  externalTrafficPolicy: Local
  selector: { app.kubernetes.io/name: meridian-edge, region: eu }
  ports: [ { name: http, port: 80, targetPort: http } ]
---
# Names of the pods, and where Prometheus finds them.
apiVersion: v1
kind: Service
metadata: { name: eu, labels: { app.kubernetes.io/name: meridian-edge } }
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: meridian-edge, region: eu }
  ports: [ { name: admin, port: 9180 } ]
---
# Edges know each other by address, and a pod's address changes. So each edge has a service with a stable address.
apiVersion: v1
kind: Service
metadata: { name: eu-0 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: eu-0 }
  ports: [ { name: http, port: 8080 }, { name: peers, port: 7443 } ]
---
apiVersion: v1
kind: Service
metadata: { name: eu-1 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: eu-1 }
  ports: [ { name: http, port: 8080 }, { name: peers, port: 7443 } ]
---
apiVersion: v1
kind: Service
metadata: { name: eu-2 }
spec:
  selector: { statefulset.kubernetes.io/pod-name: eu-2 }
  ports: [ { name: http, port: 8080 }, { name: peers, port: 7443 } ]
