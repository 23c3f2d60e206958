apiVersion: apps/v1
kind: Deployment
metadata:
  name: orrery
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: orrery } # the pods below
  template:
    metadata:
      labels: { app.kubernetes.io/name: orrery } # by which services and the budget find them
    spec:
      terminationGracePeriodSeconds: 40 # preStop (5 s), timings.drainTimeout (25 s), cleaning up (5 s), and a reserve
      automountServiceAccountToken: false # nodes don't call Kubernetes, and handlers shouldn't
      enableServiceLinks: false # services would set ORRERY_… variables
      securityContext:
        runAsNonRoot: true # the "restricted" Pod Security Standard asks for it
        seccompProfile: { type: RuntimeDefault } # the same standard
        fsGroup: 10001 # lets the image's user write its volume and read its secrets
      containers:
        - name: orrery
          image: orrery # kustomization.yaml says which
          env:
            - { name: ORRERY_CONFIG, value: /etc/orrery/cluster.json } # from the ConfigMap
            - name: ORRERY_ID
              # unique, and leads from an attempt to its pod
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          ports:
            - { name: http, containerPort: 8080 } # API, dashboard, health and metrics
          startupProbe:
            httpGet: { path: /healthz, port: http } # answers even before the store is open
            periodSeconds: 1 # a node starts within about a second
            failureThreshold: 120 # but a crowded machine gets two minutes
          livenessProbe:
            # not /readyz: a restart doesn't bring a store back
            httpGet: { path: /healthz, port: http }
            timeoutSeconds: 5 # a busy node is not a dead one
          readinessProbe:
            # fails while the node starts, drains or has no store
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2 # three failures take it out of the service
            timeoutSeconds: 2 # taking a busy node out would overload the others
          resources:
            requests: { cpu: 500m, memory: 512Mi } # docs/reference/capacity.md
            # The node, its workers and one job with runaway memory (docs/reference/capacity.md): at this limit
            # the whole container is killed. No CPU limit, which would make jobs late.
            limits: { memory: 3Gi }
          securityContext:
            readOnlyRootFilesystem: true # a node writes only its store and /tmp
            allowPrivilegeEscalation: false # nor can `command` jobs gain rights
            capabilities: { drop: [ALL] } # none is needed
          volumeMounts:
            - { name: config, mountPath: /etc/orrery } # for ORRERY_CONFIG
            - { name: tmp, mountPath: /tmp } # sockets to workers, and Deno's cache
      volumes:
        - { name: config, configMap: { name: orrery } } # made from cluster.json
        - { name: tmp, emptyDir: {} } # nothing in it has to last
