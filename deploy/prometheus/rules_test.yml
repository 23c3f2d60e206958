# promtool test rules rules_test.yml
#
# Each alert once where it must fire and once where it must not.
rule_files:
  - rules.yml

evaluation_interval: 15s

tests:
  - name: nodes, one of which is gone, one not ready, one draining
    interval: 15s
    input_series:
      - series: up{job="orrery",instance="a"}
        values: 1x40
      - series: up{job="orrery",instance="b"}
        values: 1x8 0x32
      - series: orrery_ready{instance="a"}
        values: 1x40
      - series: orrery_ready{instance="c"}
        values: 0x40
      - series: orrery_ready{instance="d"}
        values: 0x40
      - series: orrery_draining{instance="a"}
        values: 0x40
      - series: orrery_draining{instance="c"}
        values: 0x40
      - series: orrery_draining{instance="d"}
        values: 1x40
    alert_rule_test:
      - eval_time: 2m
        alertname: OrreryNodeDown
      - eval_time: 5m
        alertname: OrreryNodeDown
        exp_alerts:
          - exp_labels: { severity: critical, job: orrery, instance: b }
            exp_annotations:
              summary: b is unreachable
              description: Other nodes take over its shards within seconds. If it is the only node, no jobs run. Check its log.
      - eval_time: 5m
        alertname: OrreryNodeNotReady
        exp_alerts:
          - exp_labels: { severity: warning, instance: c }
            exp_annotations:
              summary: c is up but not ready
              description: GET /readyz on the node gives the reason.

  - name: an event loop that is late, and one that is not; a dead letter
    interval: 15s
    input_series:
      - series: orrery_event_loop_lag_seconds_bucket{instance="a",le="0.25"}
        values: 0+60x80
      - series: orrery_event_loop_lag_seconds_bucket{instance="a",le="0.5"}
        values: 0+60x80
      - series: orrery_event_loop_lag_seconds_bucket{instance="a",le="+Inf"}
        values: 0+60x80
      - series: orrery_event_loop_lag_seconds_bucket{instance="b",le="0.25"}
        values: 0x80
      - series: orrery_event_loop_lag_seconds_bucket{instance="b",le="0.5"}
        values: 0+60x80
      - series: orrery_event_loop_lag_seconds_bucket{instance="b",le="+Inf"}
        values: 0+60x80
      - series: orrery_dead_letters_total{instance="a"}
        values: 3x80
      - series: orrery_dead_letters_total{instance="b"}
        values: 0x40 1x40
    alert_rule_test:
      - eval_time: 15m
        alertname: OrreryEventLoopLate
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: "b is overloaded: its event loop is 497.5ms behind"
              description: The cause is CPU-heavy inline handlers, or too much work for one core. Lower its slots, or add a node.
      - eval_time: 5m
        alertname: OrreryDeadLetters
      - eval_time: 15m
        alertname: OrreryDeadLetters
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: Messages on b could not be delivered
              description: Search the node's log for "dead letter".

  - name: shards that nobody owns, in the eyes of all
    interval: 15s
    input_series:
      - series: orrery_shards_ownerless{instance="a"}
        values: 0x8 5x40
      - series: orrery_shards_ownerless{instance="b"}
        values: 9x8 4x40
    alert_rule_test:
      - eval_time: 2m
        alertname: OrreryShardsOwnerless
      - eval_time: 6m
        alertname: OrreryShardsOwnerless
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 4 shards have no owner
              description: Their jobs are not running. Check that a node with the worker role is up and can reach the store.

  - name: shards that moved in good order, and shards that were taken; views that differ
    interval: 15s
    input_series:
      - series: orrery_shards_lost_total{instance="a"}
        values: 0x20 40x40
      - series: orrery_shard_handoffs_total{instance="a"}
        values: 0x20 40x40
      - series: orrery_shards_lost_total{instance="b"}
        values: 0x20 40x40
      - series: orrery_shard_handoffs_total{instance="b"}
        values: 0x20 10x40
      - series: orrery_members{instance="a",state="alive"}
        values: 2x60
      - series: orrery_members{instance="b",state="alive"}
        values: 2x20 1x40
      - series: orrery_members{instance="b",state="dead"}
        values: 0x20 1x40
    alert_rule_test:
      - eval_time: 4m
        alertname: OrreryShardsTaken
      - eval_time: 8m
        alertname: OrreryShardsTaken
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: Shards were taken from b
              description: >-
                The node is still running but did not renew its session in time. Look for a long pause of the process, the machine or the network.
      - eval_time: 6m
        alertname: OrreryMembersDisagree
      - eval_time: 12m
        alertname: OrreryMembersDisagree
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Nodes disagree about cluster membership
              description: Some nodes cannot reach each other at node.peer, so one side takes no part. Run orrery nodes.

  - name: a node whose clock is behind takes no part
    interval: 15s
    input_series:
      - series: orrery_nodes_excluded{instance="a"}
        values: 0x8 1x40
      - series: orrery_clock_skew_seconds{instance="a"}
        values: 0.02x48
      - series: orrery_clock_skew_seconds{instance="b"}
        values: 0x8 -3600x40
    alert_rule_test:
      - eval_time: 2m
        alertname: OrreryNodeExcluded
      - eval_time: 5m
        alertname: OrreryNodeExcluded
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: A node on the store takes no part
              description: The others do its work. orrery nodes names it, and gives the reason.
      - eval_time: 9m
        alertname: OrreryClockWrong
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: The clock of b differs from the store's
              description: Jobs may start early or late. Synchronize both machines with NTP.

  - name: queues, one behind, one paused, one on time, as two nodes tell it
    interval: 15s
    input_series:
      - series: orrery_queue_oldest_age_seconds{instance="a",queue="late"}
        values: 0+15x80
      - series: orrery_queue_oldest_age_seconds{instance="b",queue="late"}
        values: 0+15x80
      - series: orrery_queue_oldest_age_seconds{instance="a",queue="paused"}
        values: 9000x80
      - series: orrery_queue_oldest_age_seconds{instance="a",queue="fine"}
        values: 3x80
      - series: orrery_queue_paused{instance="a",queue="late"}
        values: 0x80
      - series: orrery_queue_paused{instance="a",queue="paused"}
        values: 1x80
      - series: orrery_queue_paused{instance="a",queue="fine"}
        values: 0x80
    alert_rule_test:
      - eval_time: 9m
        alertname: OrreryQueueBehind
      - eval_time: 15m
        alertname: OrreryQueueBehind
        exp_alerts:
          - exp_labels: { severity: warning, queue: late }
            exp_annotations:
              summary: A job in queue late has been due for 15m 0s
              description: All slots are busy, the queue is at its concurrency limit, or no node is running. GET /job/{id} shows why a job is waiting.

  - name: starts that are late in one queue
    interval: 15s
    input_series:
      - series: orrery_job_start_lag_seconds_bucket{instance="a",queue="fine",le="5"}
        values: 0+60x80
      - series: orrery_job_start_lag_seconds_bucket{instance="a",queue="fine",le="15"}
        values: 0+60x80
      - series: orrery_job_start_lag_seconds_bucket{instance="a",queue="fine",le="+Inf"}
        values: 0+60x80
      - series: orrery_job_start_lag_seconds_bucket{instance="a",queue="late",le="5"}
        values: 0+30x80
      - series: orrery_job_start_lag_seconds_bucket{instance="a",queue="late",le="15"}
        values: 0+60x80
      - series: orrery_job_start_lag_seconds_bucket{instance="a",queue="late",le="+Inf"}
        values: 0+60x80
    promql_expr_test:
      - expr: orrery:job_start_lag_seconds:p99_5m{queue="fine"} < 5.1
        eval_time: 15m
        exp_samples:
          - labels: orrery:job_start_lag_seconds:p99_5m{queue="fine"}
            value: 4.95
    alert_rule_test:
      - eval_time: 15m
        alertname: OrreryStartsLate
        exp_alerts:
          - exp_labels: { severity: warning, queue: late }
            exp_annotations:
              summary: 1% of the jobs in queue late start more than 14.8s late
              description: Check slot usage and orrery_commit_seconds.

  - name: slots that are all in use while jobs wait
    interval: 15s
    input_series:
      - series: orrery_slots{instance="a"}
        values: 100x120
      - series: orrery_slots{instance="b"}
        values: 100x120
      - series: orrery_slots_running{instance="a"}
        values: 10x20 100x100
      - series: orrery_slots_running{instance="b"}
        values: 100x120
      - series: orrery_queue_depth{instance="a",queue="mail"}
        values: 50x120
      - series: orrery_queue_depth{instance="b",queue="mail"}
        values: 50x120
    alert_rule_test:
      - eval_time: 10m
        alertname: OrrerySlotsFull
      - eval_time: 25m
        alertname: OrrerySlotsFull
        exp_alerts:
          - exp_labels: { severity: info }
            exp_annotations:
              summary: All slots are in use and jobs are waiting
              description: Add slots if handlers mostly wait for I/O, or add nodes if they are CPU-bound.

  - name: slots that are all in use with nothing waiting
    interval: 15s
    input_series:
      - series: orrery_slots{instance="a"}
        values: 100x120
      - series: orrery_slots_running{instance="a"}
        values: 100x120
      - series: orrery_queue_depth{instance="a",queue="mail"}
        values: 0x120
    alert_rule_test:
      - eval_time: 25m
        alertname: OrrerySlotsFull

  - name: jobs that fail, often enough and too seldom to tell; lost attempts; a missed service level
    interval: 15s
    input_series:
      - series: orrery_job_failures_total{instance="a",queue="q",name="bad",cause="error"}
        values: 0+1x120
      - series: orrery_job_transitions_total{instance="a",queue="q",name="bad",state="failed"}
        values: 0+1x120
      - series: orrery_job_transitions_total{instance="a",queue="q",name="bad",state="completed"}
        values: 0+3x120
      - series: orrery_job_failures_total{instance="a",queue="q",name="seldom",cause="error"}
        values: 0x60 1x60
      - series: orrery_job_transitions_total{instance="a",queue="q",name="seldom",state="failed"}
        values: 0x60 1x60
      - series: orrery_job_transitions_total{instance="a",queue="q",name="seldom",state="completed"}
        values: 0x120
      - series: orrery_job_failures_total{instance="a",queue="q",name="good",cause="error"}
        values: 0+1x120
      - series: orrery_job_transitions_total{instance="a",queue="q",name="good",state="failed"}
        values: 0+1x120
      - series: orrery_job_transitions_total{instance="a",queue="q",name="good",state="completed"}
        values: 0+99x120
      - series: orrery_job_retries_total{instance="a",queue="q",name="bad",cause="lost"}
        values: 0x60 8x60
      - series: orrery_job_failures_total{instance="a",queue="q",name="bad",cause="lost"}
        values: 0x120
      - series: orrery_job_retries_total{instance="a",queue="q",name="good",cause="lost"}
        values: 0x60 2x60
      - series: orrery_job_failures_total{instance="a",queue="q",name="good",cause="lost"}
        values: 0x120
      - series: orrery_job_sla_breaches_total{instance="a",queue="q",name="bad",level="start"}
        values: 0x60 1x60
      - series: orrery_job_sla_breaches_total{instance="a",queue="q",name="bad",level="finish"}
        values: 5x120
      - series: orrery_handler_workers_on_probation{instance="a",name="bad"}
        values: _x60 1x60
      - series: orrery_handler_workers_on_probation{instance="b",name="bad"}
        values: _x60 1x60
    alert_rule_test:
      - eval_time: 29m
        alertname: OrreryJobsFailing
        exp_alerts:
          - exp_labels: { severity: warning, queue: q, name: bad }
            exp_annotations:
              summary: 25% of the jobs bad in q fail with no retries left
              description: GET /jobs?state=failed&name=bad lists them with their errors. Those that sla.cancelAfter has ended have the state cancelled.
      - eval_time: 14m
        alertname: OrreryAttemptsLost
      - eval_time: 20m
        alertname: OrreryAttemptsLost
        exp_alerts:
          - exp_labels: { severity: warning, queue: q, name: bad }
            exp_annotations:
              summary: Attempts of bad in q are lost
              description: Nodes crashed, or the handler crashes its worker (memory, an endless loop, Deno.exit).
      - eval_time: 19m
        alertname: OrreryWorkerOnProbation
      - eval_time: 22m
        alertname: OrreryWorkerOnProbation
        exp_alerts:
          - exp_labels: { severity: warning, name: bad }
            exp_annotations:
              summary: Workers are on probation because they keep failing the jobs bad
              description: Run `orrery workers` to see their errors. Repair or pause a broken worker, because it gets all jobs while no other worker succeeds.
      - eval_time: 14m
        alertname: OrrerySlaBreached
      - eval_time: 18m
        alertname: OrrerySlaBreached
        exp_alerts:
          - exp_labels: { severity: warning, queue: q, name: bad, level: start }
            exp_annotations:
              summary: "bad in q missed its service level: start"
              description: Affected jobs list the missed deadline in `sla.breached`.

  - name: schedules that miss their times for a while
    interval: 15s
    input_series:
      - series: orrery_schedule_occurrences_total{instance="a",decision="misfired"}
        values: 0x40 3x100
      - series: orrery_schedule_occurrences_total{instance="a",decision="fired"}
        values: 0+1x140
    alert_rule_test:
      - eval_time: 9m
        alertname: OrrerySchedulesMisfired
      - eval_time: 12m
        alertname: OrrerySchedulesMisfired
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: Scheduled runs were missed
              description: >-
                No node could process them for over ten seconds, and their misfire policy does not catch up on every run. GET /schedule/{id}/occurrences lists the missed runs.
      - eval_time: 30m
        alertname: OrrerySchedulesMisfired

  - name: a store that fails, is slow, and refuses
    interval: 15s
    input_series:
      - series: orrery_store_faults_total{instance="a",code="timeout"}
        values: 4x120
      - series: orrery_store_faults_total{instance="b",code="full"}
        values: 0+3x120
      - series: orrery_commit_seconds_bucket{instance="a",le="0.25"}
        values: 0+300x120
      - series: orrery_commit_seconds_bucket{instance="a",le="1"}
        values: 0+300x120
      - series: orrery_commit_seconds_bucket{instance="a",le="+Inf"}
        values: 0+300x120
      - series: orrery_commit_seconds_bucket{instance="b",le="0.25"}
        values: 0x120
      - series: orrery_commit_seconds_bucket{instance="b",le="1"}
        values: 0+300x120
      - series: orrery_commit_seconds_bucket{instance="b",le="+Inf"}
        values: 0+300x120
      - series: orrery_writes_pending{instance="a"}
        values: 900x120
      - series: orrery_writes_pending{instance="b"}
        values: 900x40 15000x80
      - series: orrery_store_writes_total{instance="a",outcome="fenced"}
        values: 0x20 30x100
      - series: orrery_store_writes_total{instance="b",outcome="fenced"}
        values: 0+2x120
    alert_rule_test:
      - eval_time: 20m
        alertname: OrreryStoreFaults
        exp_alerts:
          - exp_labels: { severity: critical, instance: b, code: full }
            exp_annotations:
              summary: "b: store requests are failing (full)"
              description: "For `full` and `read-only`, check the store's disk. For `unavailable` and `timeout`, check the network and the store's load."
      - eval_time: 20m
        alertname: OrreryCommitsSlow
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: b waits 992.5ms for a commit
              description: The store's disk or CPU is saturated, or network latency to it is high.
      - eval_time: 9m
        alertname: OrreryWritesPiling
      - eval_time: 20m
        alertname: OrreryWritesPiling
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: 15000 writes are waiting on b
              description: At 20,000 waiting writes, submissions are rejected with 503.
      - eval_time: 20m
        alertname: OrreryWritesFenced
        exp_alerts:
          - exp_labels: { severity: warning, instance: b }
            exp_annotations:
              summary: b keeps writing to shards that other nodes own
              description: The store rejects these writes, so no data is harmed. A few are normal during a takeover. If they continue for minutes, report it as a bug.

  - name: a handler's first job misses its deadline at once
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: -9000x160
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: _x80 1x80
    promql_expr_test:
      - expr: &breaches sum(orrery:job_sla_breaches:increase_10m) or vector(0)
        eval_time: 19m
        exp_samples: [{ labels: "{}", value: 0 }]
      - { expr: *breaches, eval_time: 21m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: *breaches, eval_time: 29m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: *breaches, eval_time: 31m, exp_samples: [{ labels: "{}", value: 0 }] }

  - name: a deadline is missed before a node's first scrape
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: _x80 1190x80
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: _x80 1x80
    promql_expr_test:
      - { expr: *breaches, eval_time: 21m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: *breaches, eval_time: 31m, exp_samples: [{ labels: "{}", value: 0 }] }

  - name: after a restart, a series comes back with its old value
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: -9000x59 stale _x3 950x96
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: 1x59 stale _x19 1x80
    promql_expr_test:
      - { expr: *breaches, eval_time: 19m, exp_samples: [{ labels: "{}", value: 0 }] }
      - { expr: *breaches, eval_time: 21m, exp_samples: [{ labels: "{}", value: 1 }] }

  - name: a node restarts between two scrapes, and counts as much as before
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: -9000x79 1190x80
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: 1x160
    promql_expr_test:
      - { expr: *breaches, eval_time: 19m, exp_samples: [{ labels: "{}", value: 0 }] }
      - { expr: *breaches, eval_time: 21m, exp_samples: [{ labels: "{}", value: 1 }] }
      - { expr: *breaches, eval_time: 31m, exp_samples: [{ labels: "{}", value: 0 }] }

  - name: breaches before and after a restart add up
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: -9000x79 1190x80
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: _x60 2x19 1x80
    promql_expr_test:
      - { expr: *breaches, eval_time: 21m, exp_samples: [{ labels: "{}", value: 3 }] }
      - { expr: *breaches, eval_time: 26m, exp_samples: [{ labels: "{}", value: 1 }] }

  - name: a node that is gone keeps its breach
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: -9000x83 stale
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: _x80 1x3 stale
    promql_expr_test:
      - { expr: *breaches, eval_time: 28m, exp_samples: [{ labels: "{}", value: 1 }] }

  - name: a series begins while scrapes fail
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: -9000x77 stale _x5 -9000x76
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: _x84 1x76
    promql_expr_test:
      - { expr: *breaches, eval_time: 23m, exp_samples: [{ labels: "{}", value: 1 }] }

  - name: a failed scrape of a young node counts nothing twice
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: _x80 1190x3 stale 1190x75
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: _x80 1x3 stale 1x75
    promql_expr_test:
      - { expr: *breaches, eval_time: 23m, exp_samples: [{ labels: "{}", value: 1 }] }

  - name: Prometheus scrapes an old node for the first time
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: _x80 -9000x80
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: _x80 7x39 8x40
    promql_expr_test:
      - { expr: *breaches, eval_time: 21m, exp_samples: [{ labels: "{}", value: 0 }] }
      - { expr: *breaches, eval_time: 29m, exp_samples: [{ labels: "{}", value: 0 }] }
      - { expr: *breaches, eval_time: 31m, exp_samples: [{ labels: "{}", value: 1 }] }

  - name: Prometheus is down for seven minutes
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: -9000x51 _x28 -9000x80
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: 7x51 _x28 7x80
    promql_expr_test:
      - { expr: *breaches, eval_time: 21m, exp_samples: [{ labels: "{}", value: 0 }] }
      - { expr: *breaches, eval_time: 29m, exp_samples: [{ labels: "{}", value: 0 }] }

  - name: Prometheus is down for longer than the window
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: -9000x19 _x60 -9000x80
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: 7x19 _x60 7x80
    promql_expr_test:
      - { expr: *breaches, eval_time: 21m, exp_samples: [{ labels: "{}", value: 0 }] }
      - { expr: *breaches, eval_time: 29m, exp_samples: [{ labels: "{}", value: 0 }] }

  - name: Prometheus and the node restart together, so that no series is marked as stale
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="a"}
        values: -9000x75 _x4 1190x80
      - series: orrery_job_sla_breaches_total{job="orrery",instance="a",queue="q",name="n",level="start"}
        values: 7x75 _x12 1x72
    promql_expr_test:
      - { expr: *breaches, eval_time: 21m, exp_samples: [{ labels: "{}", value: 0 }] }
      - { expr: *breaches, eval_time: 23m, exp_samples: [{ labels: "{}", value: 1 }] }

  - name: every alert on a count sees what happened before a node's first scrape, and not on an old node
    interval: 15s
    input_series:
      - series: process_start_time_seconds{job="orrery",instance="new"}
        values: _x4 50x40
      - series: orrery_job_failures_total{job="orrery",instance="new",queue="q",name="new",cause="lost"}
        values: _x4 5x40
      - series: orrery_job_retries_total{job="orrery",instance="new",queue="q",name="new",cause="lost"}
        values: _x4 0x40
      - series: orrery_job_transitions_total{job="orrery",instance="new",queue="q",name="new",state="completed"}
        values: _x4 5x40
      - series: orrery_job_sla_breaches_total{job="orrery",instance="new",queue="q",name="new",level="start"}
        values: _x4 1x40
      - series: orrery_schedule_occurrences_total{job="orrery",instance="new",decision="misfired"}
        values: _x4 1x40
      - series: orrery_dead_letters_total{job="orrery",instance="new"}
        values: _x4 1x40
      - series: orrery_shards_lost_total{job="orrery",instance="new"}
        values: _x4 3x40
      - series: orrery_shard_handoffs_total{job="orrery",instance="new"}
        values: _x4 1x40
      - series: process_start_time_seconds{job="orrery",instance="old"}
        values: _x4 -9000x40
      - series: orrery_job_failures_total{job="orrery",instance="old",queue="q",name="old",cause="lost"}
        values: _x4 5x40
      - series: orrery_job_retries_total{job="orrery",instance="old",queue="q",name="old",cause="lost"}
        values: _x4 0x40
      - series: orrery_job_transitions_total{job="orrery",instance="old",queue="q",name="old",state="completed"}
        values: _x4 5x40
      - series: orrery_job_sla_breaches_total{job="orrery",instance="old",queue="q",name="old",level="start"}
        values: _x4 1x40
      - series: orrery_schedule_occurrences_total{job="orrery",instance="old",decision="misfired"}
        values: _x4 1x40
      - series: orrery_dead_letters_total{job="orrery",instance="old"}
        values: _x4 1x40
      - series: orrery_shards_lost_total{job="orrery",instance="old"}
        values: _x4 3x40
      - series: orrery_shard_handoffs_total{job="orrery",instance="old"}
        values: _x4 1x40
    promql_expr_test:
      - expr: count by (alertname, instance, name) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="OrreryJobsFailing",name="new"}', value: 1 }
          - { labels: '{alertname="OrreryAttemptsLost",name="new"}', value: 1 }
          - { labels: '{alertname="OrrerySlaBreached",name="new"}', value: 1 }
          - { labels: '{alertname="OrrerySchedulesMisfired"}', value: 1 }
          - { labels: '{alertname="OrreryDeadLetters",instance="new"}', value: 1 }
          - { labels: '{alertname="OrreryShardsTaken",instance="new"}', value: 1 }
