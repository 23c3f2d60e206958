apiVersion: v1
kind: Service
metadata:
  name: orrery-peers
spec:
  clusterIP: None # the name resolves to the pods themselves: the seeds, and Prometheus's targets
  publishNotReadyAddresses: true # nodes that start together must find each other
  selector: { app.kubernetes.io/name: orrery } # every node can be a seed
  ports:
    - { name: peer, port: 7400 } # as in ORRERY_PEER
