# Alert rules for Orrery. Thresholds are where an operator should look, not where something breaks: fit them to your
# jobs. Check and test them with: promtool check rules rules.yml && promtool test rules rules_test.yml
#
# Metrics of the store (orrery_jobs, orrery_queue_*) are the cluster's, and every node says the same: take `max`.
# All others are one node's: take `sum`.
groups:
  - name: orrery-recordings
    rules:
      - record: orrery:job_start_lag_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (queue, le) (rate(orrery_job_start_lag_seconds_bucket[5m])))
      - record: orrery:job_submit_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (le) (rate(orrery_job_submit_seconds_bucket[5m])))
      - record: orrery:commit_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(orrery_commit_seconds_bucket[5m])))
      - record: orrery:event_loop_lag_seconds:p99_5m
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(orrery_event_loop_lag_seconds_bucket[5m])))

  # Counts of rare events. `increase()` would miss what a series has counted before its first scrape, such as a job
  # that fails at once after a deploy. These rules all have one form, which adds up steps of 15 seconds. In each step:
  #
  # - A series of the latest scrape counts with its whole value if it is new: its node was scraped before or has just
  #   started, and no sample from the same process precedes it; or the previous scrape lacked it.
  # - Any other series counts with its rise since its last sample. So the history of an old node that Prometheus sees
  #   for the first time, or again after a gap, doesn't count.
  - name: orrery-counts
    rules:
      - record: orrery:job_failures:increase_15m
        expr: |-
          sum_over_time(sum by (queue, name, cause) (
            orrery_job_failures_total and timestamp(orrery_job_failures_total) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds))
            and (
              orrery_job_failures_total and on (job, instance) (last_over_time(process_start_time_seconds[15m] offset 15s) or process_start_time_seconds > time() - 900)
              unless (last_over_time(orrery_job_failures_total[15m] offset 15s) and on (job, instance) process_start_time_seconds == last_over_time(process_start_time_seconds[15m] offset 15s))
              or orrery_job_failures_total and on (job, instance) process_start_time_seconds offset 15s
              unless timestamp(orrery_job_failures_total offset 15s) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds offset 15s))
            )
            or clamp_min(orrery_job_failures_total - last_over_time(orrery_job_failures_total[15m] offset 15s), 0)
          )[15m:15s])
      - record: orrery:jobs_completed:increase_15m
        expr: |-
          sum_over_time(sum by (queue, name) (
            orrery_job_transitions_total{state="completed"} and timestamp(orrery_job_transitions_total{state="completed"}) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds))
            and (
              orrery_job_transitions_total{state="completed"} and on (job, instance) (last_over_time(process_start_time_seconds[15m] offset 15s) or process_start_time_seconds > time() - 900)
              unless (last_over_time(orrery_job_transitions_total{state="completed"}[15m] offset 15s) and on (job, instance) process_start_time_seconds == last_over_time(process_start_time_seconds[15m] offset 15s))
              or orrery_job_transitions_total{state="completed"} and on (job, instance) process_start_time_seconds offset 15s
              unless timestamp(orrery_job_transitions_total{state="completed"} offset 15s) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds offset 15s))
            )
            or clamp_min(orrery_job_transitions_total{state="completed"} - last_over_time(orrery_job_transitions_total{state="completed"}[15m] offset 15s), 0)
          )[15m:15s])
      - record: orrery:job_retries_lost:increase_15m
        expr: |-
          sum_over_time(sum by (queue, name) (
            orrery_job_retries_total{cause="lost"} and timestamp(orrery_job_retries_total{cause="lost"}) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds))
            and (
              orrery_job_retries_total{cause="lost"} and on (job, instance) (last_over_time(process_start_time_seconds[15m] offset 15s) or process_start_time_seconds > time() - 900)
              unless (last_over_time(orrery_job_retries_total{cause="lost"}[15m] offset 15s) and on (job, instance) process_start_time_seconds == last_over_time(process_start_time_seconds[15m] offset 15s))
              or orrery_job_retries_total{cause="lost"} and on (job, instance) process_start_time_seconds offset 15s
              unless timestamp(orrery_job_retries_total{cause="lost"} offset 15s) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds offset 15s))
            )
            or clamp_min(orrery_job_retries_total{cause="lost"} - last_over_time(orrery_job_retries_total{cause="lost"}[15m] offset 15s), 0)
          )[15m:15s])
      - record: orrery:job_sla_breaches:increase_10m
        expr: |-
          sum_over_time(sum by (queue, name, level) (
            orrery_job_sla_breaches_total and timestamp(orrery_job_sla_breaches_total) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds))
            and (
              orrery_job_sla_breaches_total and on (job, instance) (last_over_time(process_start_time_seconds[10m] offset 15s) or process_start_time_seconds > time() - 600)
              unless (last_over_time(orrery_job_sla_breaches_total[10m] offset 15s) and on (job, instance) process_start_time_seconds == last_over_time(process_start_time_seconds[10m] offset 15s))
              or orrery_job_sla_breaches_total and on (job, instance) process_start_time_seconds offset 15s
              unless timestamp(orrery_job_sla_breaches_total offset 15s) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds offset 15s))
            )
            or clamp_min(orrery_job_sla_breaches_total - last_over_time(orrery_job_sla_breaches_total[10m] offset 15s), 0)
          )[10m:15s])
      - record: orrery:schedule_misfires:increase_15m
        expr: |-
          sum_over_time(sum(
            orrery_schedule_occurrences_total{decision="misfired"} and timestamp(orrery_schedule_occurrences_total{decision="misfired"}) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds))
            and (
              orrery_schedule_occurrences_total{decision="misfired"} and on (job, instance) (last_over_time(process_start_time_seconds[15m] offset 15s) or process_start_time_seconds > time() - 900)
              unless (last_over_time(orrery_schedule_occurrences_total{decision="misfired"}[15m] offset 15s) and on (job, instance) process_start_time_seconds == last_over_time(process_start_time_seconds[15m] offset 15s))
              or orrery_schedule_occurrences_total{decision="misfired"} and on (job, instance) process_start_time_seconds offset 15s
              unless timestamp(orrery_schedule_occurrences_total{decision="misfired"} offset 15s) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds offset 15s))
            )
            or clamp_min(orrery_schedule_occurrences_total{decision="misfired"} - last_over_time(orrery_schedule_occurrences_total{decision="misfired"}[15m] offset 15s), 0)
          )[15m:15s])
      - record: orrery:dead_letters:increase_15m
        expr: |-
          sum_over_time(sum without () (
            orrery_dead_letters_total and timestamp(orrery_dead_letters_total) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds))
            and (
              orrery_dead_letters_total and on (job, instance) (last_over_time(process_start_time_seconds[15m] offset 15s) or process_start_time_seconds > time() - 900)
              unless (last_over_time(orrery_dead_letters_total[15m] offset 15s) and on (job, instance) process_start_time_seconds == last_over_time(process_start_time_seconds[15m] offset 15s))
              or orrery_dead_letters_total and on (job, instance) process_start_time_seconds offset 15s
              unless timestamp(orrery_dead_letters_total offset 15s) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds offset 15s))
            )
            or clamp_min(orrery_dead_letters_total - last_over_time(orrery_dead_letters_total[15m] offset 15s), 0)
          )[15m:15s])
      - record: orrery:shards_lost:increase_10m
        expr: |-
          sum_over_time(sum without () (
            orrery_shards_lost_total and timestamp(orrery_shards_lost_total) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds))
            and (
              orrery_shards_lost_total and on (job, instance) (last_over_time(process_start_time_seconds[10m] offset 15s) or process_start_time_seconds > time() - 600)
              unless (last_over_time(orrery_shards_lost_total[10m] offset 15s) and on (job, instance) process_start_time_seconds == last_over_time(process_start_time_seconds[10m] offset 15s))
              or orrery_shards_lost_total and on (job, instance) process_start_time_seconds offset 15s
              unless timestamp(orrery_shards_lost_total offset 15s) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds offset 15s))
            )
            or clamp_min(orrery_shards_lost_total - last_over_time(orrery_shards_lost_total[10m] offset 15s), 0)
          )[10m:15s])
      - record: orrery:shard_handoffs:increase_10m
        expr: |-
          sum_over_time(sum without () (
            orrery_shard_handoffs_total and timestamp(orrery_shard_handoffs_total) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds))
            and (
              orrery_shard_handoffs_total and on (job, instance) (last_over_time(process_start_time_seconds[10m] offset 15s) or process_start_time_seconds > time() - 600)
              unless (last_over_time(orrery_shard_handoffs_total[10m] offset 15s) and on (job, instance) process_start_time_seconds == last_over_time(process_start_time_seconds[10m] offset 15s))
              or orrery_shard_handoffs_total and on (job, instance) process_start_time_seconds offset 15s
              unless timestamp(orrery_shard_handoffs_total offset 15s) == on (job, instance) group_left max by (job, instance) (timestamp(process_start_time_seconds offset 15s))
            )
            or clamp_min(orrery_shard_handoffs_total - last_over_time(orrery_shard_handoffs_total[10m] offset 15s), 0)
          )[10m:15s])
      - record: orrery:job_failures:ratio_15m
        expr: >-
          sum by (queue, name) (orrery:job_failures:increase_15m)
          / (sum by (queue, name) (orrery:job_failures:increase_15m) + orrery:jobs_completed:increase_15m)

  - name: orrery-nodes
    rules:
      - alert: OrreryNodeDown
        expr: up{job="orrery"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is unreachable"
          description: Other nodes take over its shards within seconds. If it is the only node, no jobs run. Check its log.
      - alert: OrreryNodeNotReady
        expr: orrery_ready == 0 and orrery_draining == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is up but not ready"
          description: GET /readyz on the node gives the reason.
      - alert: OrreryEventLoopLate
        expr: orrery:event_loop_lag_seconds:p99_5m > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is overloaded: its event loop is {{ $value | humanizeDuration }} behind"
          description: The cause is CPU-heavy inline handlers, or too much work for one core. Lower its slots, or add a node.
      - alert: OrreryDeadLetters
        expr: orrery:dead_letters:increase_15m > 0
        labels: { severity: warning }
        annotations:
          summary: Messages on {{ $labels.instance }} could not be delivered
          description: Search the node's log for "dead letter".

  - name: orrery-cluster
    rules:
      - alert: OrreryShardsOwnerless
        expr: min(orrery_shards_ownerless) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} shards have no owner"
          description: Their jobs are not running. Check that a node with the worker role is up and can reach the store.
      - alert: OrreryShardsTaken
        expr: orrery:shards_lost:increase_10m - orrery:shard_handoffs:increase_10m > 0
        labels: { severity: warning }
        annotations:
          summary: Shards were taken from {{ $labels.instance }}
          description: >-
            The node is still running but did not renew its session in time. Look for a long pause of the process, the machine or the network.
      - alert: OrreryMembersDisagree
        expr: max(orrery_members{state="alive"}) != min(orrery_members{state="alive"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Nodes disagree about cluster membership
          description: Some nodes cannot reach each other at node.peer, so one side takes no part. Run orrery nodes.
      - alert: OrreryNodeExcluded
        expr: max(orrery_nodes_excluded) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A node on the store takes no part
          description: The others do its work. orrery nodes names it, and gives the reason.
      - alert: OrreryClockWrong
        expr: abs(orrery_clock_skew_seconds) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The clock of {{ $labels.instance }} differs from the store's
          description: Jobs may start early or late. Synchronize both machines with NTP.

  - name: orrery-queues
    rules:
      - alert: OrreryQueueBehind
        expr: >-
          max by (queue) (orrery_queue_oldest_age_seconds) > 300
          unless on (queue) max by (queue) (orrery_queue_paused) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A job in queue {{ $labels.queue }} has been due for {{ $value | humanizeDuration }}
          description: All slots are busy, the queue is at its concurrency limit, or no node is running. GET /job/{id} shows why a job is waiting.
      - alert: OrreryStartsLate
        expr: orrery:job_start_lag_seconds:p99_5m > 5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 1% of the jobs in queue {{ $labels.queue }} start more than {{ $value | humanizeDuration }} late
          description: Check slot usage and orrery_commit_seconds.
      - alert: OrrerySlotsFull
        expr: sum(orrery_slots_running) / sum(orrery_slots) > 0.95 and on () sum(max by (queue) (orrery_queue_depth)) > 0
        for: 15m
        labels: { severity: info }
        annotations:
          summary: All slots are in use and jobs are waiting
          description: Add slots if handlers mostly wait for I/O, or add nodes if they are CPU-bound.

  - name: orrery-jobs
    rules:
      - alert: OrreryJobsFailing
        expr: >-
          orrery:job_failures:ratio_15m > 0.1
          and on (queue, name) sum by (queue, name) (orrery:job_failures:increase_15m) >= 5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the jobs {{ $labels.name }} in {{ $labels.queue }} fail with no retries left"
          description: GET /jobs?state=failed&name={{ $labels.name }} lists them with their errors. Those that sla.cancelAfter has ended have the state cancelled.
      - alert: OrreryAttemptsLost
        expr: >-
          orrery:job_retries_lost:increase_15m
          + sum by (queue, name) (orrery:job_failures:increase_15m{cause="lost"}) > 3
        labels: { severity: warning }
        annotations:
          summary: Attempts of {{ $labels.name }} in {{ $labels.queue }} are lost
          description: Nodes crashed, or the handler crashes its worker (memory, an endless loop, Deno.exit).
      - alert: OrreryWorkerOnProbation
        expr: max by (name) (orrery_handler_workers_on_probation) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Workers are on probation because they keep failing the jobs {{ $labels.name }}
          description: Run `orrery workers` to see their errors. Repair or pause a broken worker, because it gets all jobs while no other worker succeeds.
      - alert: OrrerySlaBreached
        expr: orrery:job_sla_breaches:increase_10m > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.name }} in {{ $labels.queue }} missed its service level: {{ $labels.level }}"
          description: Affected jobs list the missed deadline in `sla.breached`.
      - alert: OrrerySchedulesMisfired
        expr: orrery:schedule_misfires:increase_15m > 0
        labels: { severity: warning }
        annotations:
          summary: Scheduled runs were missed
          description: >-
            No node could process them for over ten seconds, and their misfire policy does not catch up on every run. GET /schedule/{id}/occurrences lists the missed runs.

  - name: orrery-store
    rules:
      - alert: OrreryStoreFaults
        expr: sum by (instance, code) (rate(orrery_store_faults_total[5m])) > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }}: store requests are failing ({{ $labels.code }})"
          description: "For `full` and `read-only`, check the store's disk. For `unavailable` and `timeout`, check the network and the store's load."
      - alert: OrreryCommitsSlow
        expr: orrery:commit_seconds:p99_5m > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} waits {{ $value | humanizeDuration }} for a commit"
          description: The store's disk or CPU is saturated, or network latency to it is high.
      - alert: OrreryWritesPiling
        expr: orrery_writes_pending > 10000
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} writes are waiting on {{ $labels.instance }}"
          description: At 20,000 waiting writes, submissions are rejected with 503.
      - alert: OrreryWritesFenced
        expr: sum by (instance) (rate(orrery_store_writes_total{outcome="fenced"}[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps writing to shards that other nodes own"
          description: The store rejects these writes, so no data is harmed. A few are normal during a takeover. If they continue for minutes, report it as a bug.
