/**
 * LogEvents: every `event` that a node logs, with its meaning. `deno task docs` makes the manual's tables of them.
 *
 * A node doesn't load this file. Code that logs writes the name as a literal, `{ event: "store.full" }`, and
 * `tools/generated/log_events_test.ts` compares those literals with this list.
 * @module
 */

/** By the manual's heading, then by the event. A meaning is Markdown, whose links start from `docs/reference/`. */
export const LOG_EVENTS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "The node": {
    "node.signal": "The node has received a signal.",
    "node.draining": "The node has begun to drain.",
    "node.stopped": "The node has stopped.",
    "node.failed": "The node has failed.",
    "node.restarting": "One of several `--processes` has ended, and is started again.",
    "node.not-ready":
      "The node has not been ready for some seconds. The message says why, with advice if the " +
      "node is excluded.",
    "node.bug":
      "A bug in Orrery made an operation fail, and the node goes on. This is logged at most " +
      "every 10 s.",
    "config.warning": "The configuration has a possible mistake.",
    "limit.reached":
      "A [limit of the node](capacity.md) slows work down. `orrery.limit` names the limit.",
    "request.failed": "A request to the API failed unexpectedly.",
    "console": "A library or an inline handler has printed something.",
  },
  "The store": {
    "store.unreachable": "The store can't be reached at the node's start.",
    "store.fault": "The store fails after the node's start.",
    "store.back": "The store can be reached again.",
    "store.full": "The store [takes no new work](full-store.md): it is full, or could lose jobs.",
    "store.replaced": "The store has restarted or failed over, and may have lost writes.",
    "store.warning": "There is a warning about the store, such as that it isn't set up safely.",
    "record.unreadable": "A stored record can't be read.",
  },
  "The cluster": {
    "cluster.named": "The store has recorded the [cluster's name](cluster-identity.md#the-name).",
    "member.changed": "A node joined, is suspected of being down, died or left.",
    "member.excluded": "Another node is excluded.",
    "member.superseded": "Another node was started with this node's id.",
    "node.excluded": "This node is [excluded](membership.md). `orrery.reason` has the cause.",
    "node.admitted": "This node has been admitted again.",
    "node.replacing": "This node takes the id of another process.",
    "clock.skew": "This node's clock is far from the store's, or is right again.",
    "transport.refused": "A message between nodes [was refused](cluster.md#links-between-nodes).",
    "transport.handler": "This node failed to handle a message from another node.",
    "transport.bug": "A bug in Orrery made a message between nodes fail.",
    "transport.loopback": "Other machines can't reach the name in `node.peer`.",
  },
  "Handlers and sandboxes": {
    "handlers.loaded": "The handler files were loaded.",
    "handlers.unusable": "A handler file can't be used, or the handlers couldn't be reloaded.",
    "handlers.warning":
      "A handler's settings have a possible mistake, or the handlers folder has too many files.",
    "handlers.replay-warning": "A job's replay shows a possible mistake in its handler's code.",
    "handlers.late-call":
      "A job was suspended before one of its branches came to its next step or wait, because " +
      "the handler's code awaits something outside of steps.",
    "handlers.capped": "`handlers.permissionsCap` removes permissions that a handler declares.",
    "handlers.hook-failed": "A hook of a handler file failed.",
    "handlers.output": "A sandbox process has printed something.",
    "executor.host-ended": "A sandbox process has ended. This is logged at the level `debug`.",
    "declaration.unapplied":
      "A [handler's schedule](../schedules.md#schedules-in-code) or queue can't be stored. " +
      "`error.message` says why.",
    "declaration.deadline-missing":
      "A handler declares `sla.cancelAfter`, but has waiting jobs that were accepted without it.",
  },
  "Workers": {
    "worker.probation": "A worker's [probation](workers.md#probation) with a handler begins.",
    "worker.probation-suspended": "A worker's probation with a handler is suspended.",
    "worker.probation-ended": "A worker's probation with a handler has ended.",
    "worker.held-back": "A worker gets fewer jobs because of a job that must [run " +
      "alone](../repairs.md#when-a-worker-dies), or that job waits for the worker.",
    "worker.hidden-handler":
      "A worker has a handler of the same name as one of the node's, which [takes its " +
      "jobs](../workers.md#handlers).",
  },
  "Jobs, queues and schedules": {
    "job.cooldown-renewed": "A job [keeps renewing a cooldown](retries.md#limiting-postponements).",
    "queue.overridden":
      "A queue's stored settings [override the configuration](queues.md#in-the-configuration).",
    "queue.holds-slots":
      "A queue's jobs [hold the slots](queues.md#how-queues-take-turns) that a queue with a higher weight waits for. Logged once for each queue.",
    "schedule.blocked":
      "A schedule [is blocked](schedules.md#blocked-and-undeclared-schedules). `orrery.detail` " +
      "says why.",
    "schedule.undeclared":
      "A schedule [is no longer declared](schedules.md#blocked-and-undeclared-schedules). " +
      "`orrery.detail` says why.",
    "schedule.problem-ended": "A schedule's problem has ended. `orrery.detail` says why.",
    "calendar.missing": "A calendar doesn't exist.",
    "calendar.expired": "A calendar has only past dates.",
    "calendar.unreadable": "A calendar's file can't be read.",
  },
  "SQL and brokers": {
    "sql.refused": "A [job from SQL](../sql.md#errors) was refused.",
    "sql.delayed": "Jobs from SQL can't be read at the moment.",
    "broker.down": "A [connection or source](brokers.md#monitoring) has failed.",
    "broker.connected": "A connection or source is connected.",
    "broker.duplicate":
      "A RabbitMQ message [made no job](brokers.md#when-duplicates-are-possible), because an " +
      "equal one came before.",
  },
  "Alerts and webhooks": {
    "alerts.channel": "An alert channel can't be used.",
    "alerts.unencrypted": "A mail password may be sent without TLS.",
    "alerts.dropped": "An alert was dropped because too many were waiting.",
    "alerts.undelivered": "The alert about an outage of the store couldn't be sent.",
    "alerts.resend": "Ongoing alerts couldn't be repeated to Alertmanager.",
    "webhook.refused": "A webhook's receiver takes other events, but not those of one job.",
    "webhook.stalled":
      "[All events of a webhook wait](../webhooks.md#limits), because its receiver refuses too " +
      "many.",
    "webhook.failing":
      "[All events of a webhook wait](../webhooks.md#limits), because its receiver accepts none.",
    "webhook.lost":
      "A webhook has [dropped events](../webhooks.md#limits). `orrery.lost` is their number so far.",
  },
  "Metrics and traces": {
    "metrics.unlabelled": "A queue with due jobs has no [metrics of its own](metrics.md#labels).",
    "traces.dropped":
      "The collector of [traces](../traces.md) is unreachable, refuses spans or is too slow.",
    "traces.warning": "The OpenTelemetry SDK has any other message.",
  },
  "Security": {
    "audit": "This is a line of the [audit log](security.md#audit-log).",
    "audit.file": "This is a message about the audit log's file.",
    "keys.read": "The configuration's API keys were reloaded.",
    "keys.none": "The node has started without a valid API key, and its store requires one.",
    "keys.unreadable": "The configuration's API keys couldn't be read.",
    "jwks.failed": "The key set of the issuer of tokens can't be loaded.",
    "sign-in.failed": "A [sign-in](../sign-in.md) failed.",
    "session.refused": "A sign-in was denied, because none of the person's groups has access.",
    "session.observe-overridden":
      "A person signed in whose other groups override the scope `observe`.",
    "session.ended": "A check with the provider ended a person's session.",
    "session.unchecked": "A person's session couldn't be checked with the provider.",
    "tls.renewed": "A new [certificate](../tls.md) is in use.",
    "tls.unusable": "The files of a certificate can't be used.",
    "secrets.missing": "A configured secret for jobs can't be used.",
    "secrets.rewritten": "The encryption of stored secrets has changed.",
    "secrets.locked": "Stored secrets can't be used.",
  },
  "Internal errors": {
    "actor.crashed": "The code for a job or another record failed. The line has the record's id.",
    "actor.dead-letter":
      "A message for a job or another record couldn't be delivered. The line has the record's id.",
    "wakeup.untaken":
      "A timer is due for a record that this node can't handle. The line has the record's id.",
    "job.log-lost": "Lines of a job's log were lost. The line has the job's id.",
  },
};
