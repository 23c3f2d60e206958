apiVersion: apps/v1
kind: StatefulSet # never starts a second pod while the first may still have the file
metadata:
  name: orrery
spec:
  replicas: 1 # a second one would be another scheduler, with jobs of its own
  podManagementPolicy: Parallel # otherwise a pod that isn't ready is never replaced by a corrected one
  serviceName: orrery # required, though nobody calls the pod by its name
  template:
    spec:
      containers:
        - name: orrery
          volumeMounts:
            - { name: data, mountPath: /app/data } # where the image has its store
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce] # a disk: SQLite is not safe on a network file system
        resources:
          requests: { storage: 10Gi } # docs/capacity.md
