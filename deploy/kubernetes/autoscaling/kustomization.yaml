# A cluster that grows with the jobs that wait. Needs KEDA and Prometheus (docs/kubernetes.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../cluster, scaler.yaml] # the same cluster, and what scales it
patches:
  - target: { kind: Deployment } # the nodes
    patch: "- { op: remove, path: /spec/replicas }" # otherwise every apply would reset their number
