apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: orrery
spec:
  scaleTargetRef: { name: orrery } # the Deployment
  minReplicaCount: 3 # never 0: nodes also accept jobs and fire schedules
  maxReplicaCount: 9 # the largest cluster that was measured
  advanced:
    horizontalPodAutoscalerConfig:
      behavior:
        scaleDown:
          # a node that leaves interrupts its long jobs
          policies: [{ type: Pods, value: 1, periodSeconds: 60 }]
  triggers:
    - type: prometheus # reads the nodes' metrics
      metadata:
        serverAddress: http://prometheus.monitoring:9090 # yours
        threshold: "80" # jobs for each node: four fifths of node.slots
        ignoreNullValues: "false" # missing metrics are no reason to shrink
        # Jobs that run, and those that wait for a slot. More nodes don't help a queue that is paused, has a rate, or is
        # at its limit, nor jobs whose handler no node has.
        query: |
          sum(orrery_slots_running) + (
            sum(
              max by (queue) ((orrery_queue_depth - orrery_queue_without_handler) or orrery_queue_depth)
              unless on (queue) orrery_queue_paused == 1
              unless on (queue) orrery_queue_cooldown == 1
              unless on (queue) orrery_queue_rate_limit
              unless on (queue) sum by (queue) (orrery_slots_taken) >= 0.9 * max by (queue) (orrery_queue_concurrency_limit)
            ) or vector(0)
          )
