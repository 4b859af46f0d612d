# For the Prometheus Operator: which pods to scrape, under the names that the alerts and dashboards need.
#   kubectl apply -k deploy/kubernetes/monitoring
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: meridian
resources: [monitors.yaml]
