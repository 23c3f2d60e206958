/**
 * Options: the settings and dependencies of an executor.
 * @module
 */
import type { Description } from "../handler/description.ts";
import type { Clock } from "../runtime/clock.ts";
import type { ReadSubmission } from "../actors/job/submitting/submit_call.ts";
import type { CodeSpans } from "../handler/attempt/spans.ts";
import type { HandlerPermissions, HandlerRetry } from "../handler/define.ts";
import type { NamedSecret } from "../runtime/secrets/source.ts";
import type { EgressSettings } from "../runtime/http/proxy.ts";
import type { InlineRun, ReportsWithSubmit } from "../handler/inline_runner.ts";
import type { AttemptOrder } from "../actors/job/attempt/attempt.ts";
import type { HandlerDefaults } from "../runtime/defaults.ts";

/** A built-in handler that gives way to a handler file with the same name. */
export interface ReplaceableHandler {
  readonly run: InlineRun;
  /** For its jobs without rules of their own. */
  readonly retry: HandlerRetry;
  /** The servers, as `HOST:PORT`, of which a job with this payload reaches one; none: the payload names none. */
  readonly hostsOf: (payload: unknown) => readonly string[];
}

/** The operator's settings. */
export interface ExecutorOptions {
  /** The folder of handler files; a missing one counts as empty, and is reported. */
  readonly handlersDir: string;
  /** Nobody has named that folder, so it is no problem if it has never existed. */
  readonly handlersDirOptional?: boolean;
  /** The maximum permissions of any handler; null: no maximum. See catalog/permissions.ts for the rule. */
  readonly permissionsCap: HandlerPermissions | null;
  /** Handlers that may run in the node's process although there is a cap. */
  readonly inlineAllowed: readonly string[];
  /** They apply to the folder's handlers, but not to built-in ones. */
  readonly handlerDefaults?: HandlerDefaults;
  /** Sandboxes that share the load of handlers with equal permissions, over all hosts. 0: handlers are described, none is run. */
  readonly sandboxes: number;
  /** Attempts that may each have a sandbox to themselves at once. */
  readonly dedicatedSandboxes: number;
  /** V8's bound on the heap of each sandbox, MiB. */
  readonly heapMiB: number;
  /** Programs that `command` jobs may run: exact names or absolute paths. */
  readonly commandAllow: readonly string[];
  /** Allows `http` jobs to reach private, loopback and link-local addresses. */
  readonly httpAllowPrivate: boolean;
  /** Whether `http` jobs go through a proxy; absent: the defaults. */
  readonly egress?: EgressSettings;
  /** Secrets that payloads of `http` and `command` jobs may name; absent: none. */
  readonly secrets?: Readonly<Record<string, NamedSecret>>;
  /**
   * Handlers of the program's own, `orrery.…`: they run inline whatever the number of sandboxes, and are not listed.
   * Absent: none.
   */
  readonly own?: ReadonlyMap<string, InlineRun>;
  /** Built-in handlers whose names users may have given to their own; absent: none. */
  readonly replaceable?: ReadonlyMap<string, ReplaceableHandler> | undefined;
  /** The node's name and instance id, for logs and for requests. */
  readonly node: string;
  readonly boot: string;
}

/** Levels of the log. */
export type LogLevel = "debug" | "info" | "warn" | "error";
/** Writes one line to the node's log. */
export type LogLine = (level: LogLevel, message: string, fields: Record<string, unknown>) => void;

/** The dependencies of an executor. */
export interface ExecutorEnv {
  readonly clock: Clock;
  readonly log: LogLine;
  /** A due attempt is passed to its handler, or to a sandbox. Must not throw. */
  readonly began?: ((order: AttemptOrder) => void) | undefined;
  /** Other handlers are in use, or the same with other code. */
  readonly loaded?: (() => void) | undefined;
  /** Jobs that wait for a sandbox may get one now. */
  readonly vacancy?: (() => void) | undefined;
  /** Absent: tracing is off. */
  readonly spans?: CodeSpans | undefined;
  /** Parses submissions of handlers; absent: they can submit nothing. */
  readonly readSubmission?: ReadSubmission | undefined;
  /** Answers `ctx.submit` instead, and no job is submitted. For a trial replay. */
  readonly submit?: ReportsWithSubmit["submit"];
  /** Absent: declared schedules and job options are not checked. */
  readonly checkHandler?: CheckHandler | undefined;
}

/** Returns a handler's problems. When they are over without a change of its file, it calls `checkAgain`. */
export type CheckHandler = (handler: Description, checkAgain: () => void) => readonly string[];
