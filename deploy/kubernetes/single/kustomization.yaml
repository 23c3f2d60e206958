# One node with its store on a volume (docs/kubernetes.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [statefulset.yaml] # the node and its volume
components: [../node] # the pod and the service
configMapGenerator:
  - { name: orrery, files: [cluster.json] } # named after its content, so a change replaces the pods
