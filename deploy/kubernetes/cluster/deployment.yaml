apiVersion: apps/v1
kind: Deployment # nodes keep nothing of their own: jobs are in the store
metadata:
  name: orrery
spec:
  replicas: 3 # one can fail while another is replaced
  minReadySeconds: 5 # a new node gets its shards before the next old one leaves
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } # one at a time, and never fewer slots
  template:
    spec:
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname # a machine that fails should take one node with it
          maxSkew: 1 # as evenly as possible
          whenUnsatisfiable: ScheduleAnyway # two on one machine are better than one missing
          labelSelector: { matchLabels: { app.kubernetes.io/name: orrery } } # counts only nodes
      containers:
        - name: orrery
          env:
            - name: ORRERY_STORE
              valueFrom: { secretKeyRef: { name: orrery, key: store } } # the URL has a password
            - name: ORRERY_CLUSTER_NAME # the store then refuses the nodes of other clusters
              # made by hand in each environment, so that staging doesn't get production's name
              valueFrom: { configMapKeyRef: { name: orrery-cluster, key: name, optional: true } }
            - name: POD_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } } # for the next one
            # pods reach it directly, so no `advertise` is needed
            - { name: ORRERY_PEER, value: "$(POD_IP):7400" }
            - { name: ORRERY_SEEDS, value: "orrery-peers:7400" } # resolves to all pods
          ports:
            - { name: peer, containerPort: 7400 } # links between nodes
          lifecycle:
            # proxies drop the pod before it refuses requests
            preStop: { exec: { command: [sleep, "5"] } }
          volumeMounts:
            - { name: keys, mountPath: /run/secrets/orrery } # where cluster.json looks
      volumes:
        - name: keys
          secret:
            secretName: orrery # made by hand, so that it is in no repository
            items: [{ key: cluster.key, path: cluster.key }] # without the store's password
            defaultMode: 288 # 0440: only the node's group reads it
