# What a single node and a cluster share.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [service.yaml] # the API's address
patches:
  - path: pod.yaml # the same pod in both
    target: { kind: Deployment|StatefulSet } # whichever runs it
images:
  - { name: orrery, newName: registry.example.com/jobs, newTag: "1" } # yours, with your handlers
