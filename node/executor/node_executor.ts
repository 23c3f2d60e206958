/**
 * NodeExecutor: the executor of a node, connected with the receivers of its reports.
 * @module
 */
import type { Attempts } from "../../dispatch/attempts_driver.ts";
import type { Dispatcher } from "../../dispatch/dispatcher_driver.ts";
import type { Executor } from "../../dispatch/executor.ts";
import { createExecutor } from "../../executor/executor.ts";
import type { InlineRun } from "../../handler/inline_runner.ts";
import type { ExecutorOptions } from "../../executor/options.ts";
import type { AttemptOrder } from "../../actors/job/attempt/attempt.ts";
import type { RetryPolicy } from "../../actors/job/spec.ts";
import type { Config } from "../../config/schema.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import type { VersionGate } from "../../services/versions/version_gate.ts";
import type { NodeDeclarations } from "../declarations.ts";
import type { Metrics } from "../metrics/metrics.ts";
import type { MakeExecutor, NodeTraces } from "../traces/node_traces.ts";
import { executorOptionsOf } from "./executor_options.ts";
import { handlerCheckOf } from "./handler_check.ts";
import { useHandlers } from "./handlers.ts";
import { logMissingSecrets } from "./secrets.ts";
import type { submissionsOf } from "./submissions.ts";

export interface NodeExecutorOptions {
  readonly config: Config;
  readonly boot: InstanceId;
  readonly clock: Clock;
  readonly log: Log;
  readonly dispatcher: Dispatcher;
  /** Undefined: metrics are off. */
  readonly metrics?: Metrics | undefined;
  readonly traces?: NodeTraces | undefined;
  readonly submissions: ReturnType<typeof submissionsOf>;
  /** The program's own handlers, besides that of submissions. */
  readonly own: ReadonlyMap<string, InlineRun>;
  /** The handlers that publish to brokers. */
  readonly replaceable: ExecutorOptions["replaceable"];
  readonly attempts: Attempts;
  readonly declarations: NodeDeclarations;
  readonly versions: VersionGate;
  /** Retry rules of the loaded handlers, by name. */
  readonly retries: Map<string, RetryPolicy>;
}

/** The executor, connected with the dispatcher; logs secrets that its jobs would lack. */
export function executorOf(
  { config, boot, clock, log, attempts, metrics, traces, submissions, own, ...jobs }:
    NodeExecutorOptions,
): Executor {
  const options = executorOptionsOf(config, {
    boot,
    own: new Map([...own, ...submissions.handlers]),
  });
  const { read: readSubmission } = submissions;
  const began = (order: AttemptOrder) => {
    submissions.began(order);
    metrics?.attempts.began(order);
  };
  const loaded = () => useHandlers(executor.handlers(), jobs);
  const vacancy = () => jobs.dispatcher.here.sandboxes.vacancy();
  const reports = metrics?.attempts.before(attempts) ?? attempts;
  const make: MakeExecutor = (to, spans) =>
    createExecutor({ ...options, replaceable: jobs.replaceable }, to, {
      clock,
      log,
      began,
      loaded,
      vacancy,
      spans,
      readSubmission,
      checkHandler: handlerCheckOf(jobs.versions, clock),
    });
  const executor = traces?.attempts(reports, make) ?? make(reports);
  jobs.dispatcher.here.join(executor);
  void logMissingSecrets(config, log);
  return executor;
}
