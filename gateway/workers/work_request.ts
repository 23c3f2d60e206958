/**
 * WorkRequest: the schemas of `POST /work`, and how a worker's declaration and reports are read.
 *
 * Each report is checked by itself, so that a wrong one spoils no other. Not here: what they do (services/workers/).
 * @module
 */
import { BEGUN_STEPS_MAX } from "../../actors/job/attempt/step_starts.ts";
import type { WorkerHandler, WorkerKey } from "../../actors/declaration/worker_handler.ts";
import { PAUSE_SCOPES, postponedReport } from "../../actors/job/attempt/postponement.ts";
import {
  defaultOptionsIn,
  OWN_FAILURE_RULE,
  sharedFormOf,
} from "../../actors/job/default_options.ts";
import { suspension } from "../../actors/job/attempt/suspension.ts";
import {
  type JobRequestCall,
  SUBMIT_REQUEST_CHARS_MAX,
} from "../../actors/job/submitting/submit_call.ts";
import {
  type AttemptOutcome,
  CHECKPOINT_CHARS_MAX,
  CHECKPOINT_NOTE_CHARS_MAX,
  LOG_LINE_CHARS_MAX,
  STATUS_CHARS_MAX,
} from "../../actors/job/attempt/attempt.ts";
import { CHUNK_CHARS_MAX, EMIT_REPORT_MAX, fitsReport } from "../../actors/job/attempt/chunks.ts";
import { BATCH_NAME } from "../../actors/job/submitting/child_ids.ts";
import {
  CURSOR_CHARS_MAX,
  FAN_OUT_CONCURRENCY,
  FAN_OUT_ITEMS_MAX,
  FAN_OUT_PAGES_MAX,
  ITEMS_PER_PAGE_MAX,
  NEW_WAITS_MAX,
  REPORTED_NAME_CHARS_MAX,
  REVISION,
  SIGNAL_NAME,
  SIGNAL_NAME_RULE,
  WAIT_ID_CHARS_MAX,
  WAIT_NAME_CHARS_MAX,
  WAIT_PAYLOAD_CHARS_MAX,
} from "../../actors/job/attempt/waits.ts";
import type { HandlerInfo } from "../../dispatch/executor.ts";
import { LEASE_MS, POLL_WAIT_MS_MAX } from "../../dispatch/workers/limits.ts";
import {
  type Report,
  scheduleQueueOf,
  takesCommands,
  type WorkerInfo,
} from "../../dispatch/workers/protocol.ts";
import { z } from "../../deps.ts";
import { shortenWithLength } from "../../runtime/cut.ts";
import { DURATION_MS_MAX } from "../../runtime/duration.ts";
import { INSTANT_MS_END } from "../../runtime/instant.ts";
import { inOneLine } from "../../runtime/json/part.ts";
import { assertJson } from "../../runtime/json/syntax.ts";
import { scanJson } from "../../runtime/json/scan.ts";
import { isDeeper } from "../../runtime/json/text.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import { covers, type Principal } from "../../services/access/permissions.ts";
import type { WorkerService } from "../../services/workers/worker_service.ts";
import { forbidden } from "../auth/access_requirements.ts";
import { invalid, Problem } from "../http/problem.ts";
import { NO_CANCEL_AFTER_RULE } from "../jobs/collect_request.ts";
import { declaredOptionsShape } from "../jobs/job_options.ts";
import { JSON_DEPTH_MAX } from "../limits.ts";
import { declaredScheduleErrors } from "../schedules/declared_schedule.ts";
import { duration, userDefinedName, whole } from "../schemas/fields.ts";
import { oldLibraryProblem } from "../http/old_libraries.ts";
import { check, given } from "../schemas/validate.ts";
import { SMALL_VALUE_BYTES_MAX, VALUE_BYTES_MAX } from "../../actors/job/value_limit.ts";
import { scheduleFields } from "./declared_payloads.ts";
import { whyStandIn, whyValueTooLarge } from "./reported_values.ts";
import { boundedError, errorSchema } from "./reported_error.ts";
import { whyTooEarly } from "../../services/versions/handler_options.ts";
import type { Allows } from "../../services/versions/version_gate.ts";

/** Bytes of a request: the largest value takes twice its size at most, and with its envelope it fits into a message between nodes. */
export const WORK_BYTES_MAX = 7 * 1024 * 1024;
/** Far more than a report may nest, so that one that is too deep is refused by itself. */
export const WORK_DEPTH_MAX = 2_000;
const REPORTS_MAX = 1_000;
const HELD_MAX = 10_000;
const HANDLERS_MAX = 1_000;
const SCHEDULE_CHARS_MAX = 16 * 1024;
/** Characters of a declaration, which every node keeps, and of all that one gateway remembers as checked. */
const DECLARATION_CHARS_MAX = 256 * 1024;
const REMEMBERED_CHARS_MAX = 4 * 1024 * 1024;

const ID_RULE = "must be 1 to 100 of A-Z a-z 0-9 . _ : -";
const counter = (min: number) => whole(min, Number.MAX_SAFE_INTEGER);
const shownText = z.string().max(200).optional();
const token = z.string().min(1).max(500);

const handlerSchema = z.strictObject({
  name: userDefinedName,
  ...declaredOptionsShape,
  grace: duration({ maxMs: 3_600_000, about: "The time to clean up after a stop order" })
    .optional(),
  onFailure: userDefinedName.optional().meta({
    description:
      "The handler that gets a job when a job of this one fails for good, or misses its deadline.",
  }),
  schedule: z.unknown().optional().refine(
    (value) => value === undefined || JSON.stringify(value).length <= SCHEDULE_CHARS_MAX,
    `must be at most ${SCHEDULE_CHARS_MAX} characters of JSON`,
  ),
}).superRefine(({ name, schedule, retry, collect, sla, onFailure }, context) => {
  if (onFailure === name) {
    context.addIssue({ code: "custom", path: ["onFailure"], message: OWN_FAILURE_RULE });
  }
  if (collect && sla?.cancelAfter !== undefined) {
    const path = ["sla", "cancelAfter"];
    context.addIssue({ code: "custom", path, message: NO_CANCEL_AFTER_RULE });
  }
  if (retry?.inherit !== undefined) {
    context.addIssue({ code: "custom", path: ["retry", "inherit"], message: "is only for jobs" });
  }
  // Only whether it collects matters to its schedule, and its own `collect` may be invalid.
  const options = collect && { options: { collect: { wait: 0 } } };
  for (const { path, message, code } of declaredScheduleErrors({ name, schedule, ...options })) {
    // The name has its own check.
    if (path !== "name") {
      // The check of a large declaration then ends at this handler.
      const issue = { path: path.split("."), message, params: { code }, continue: false };
      context.addIssue({ code: "custom", ...issue });
    }
  }
});

const workerSchema = z.strictObject({
  id: z.string().regex(/^[A-Za-z0-9._:-]{1,100}$/, ID_RULE),
  handlers: z.array(handlerSchema).max(HANDLERS_MAX).refine(
    (handlers) => new Set(handlers.map(({ name }) => name)).size === handlers.length,
    "must not have a name twice",
  ),
  queues: z.array(userDefinedName).min(1, "must have a queue, or be left out").max(100).optional(),
  fallback: z.boolean().optional().meta({
    description: "True: it also takes the jobs of its `queues` that have other names.",
  }),
  leaseMs: whole(LEASE_MS.min, LEASE_MS.max).optional(),
  concurrency: counter(1).optional(),
  name: shownText,
  host: shownText,
  sdk: shownText,
  pid: counter(0).optional(),
}).superRefine(({ handlers, fallback, queues }, context) => {
  const refuse = (path: string, message: string) =>
    context.addIssue({ code: "custom", path: [path], message });
  if (!fallback && handlers.length === 0) refuse("handlers", "must have a handler");
  if (fallback && queues === undefined) refuse("queues", "must be given with fallback");
}).meta({ id: "WorkerDeclaration" });

const declarationSchema = z.object({ worker: workerSchema });

const knownWorkerSchema = z.strictObject({
  id: workerSchema.shape.id,
  declaration: z.string().max(100).meta({ description: "From the latest answer." }),
}).meta({ id: "KnownWorker" });

const digestSchema = z.compile(z.object({ worker: knownWorkerSchema }));

/** A user's value, as JSON text. */
function jsonText(charsMax: number) {
  return z.string("must be JSON text in a string")
    .max(charsMax, { message: `must be at most ${charsMax} characters`, abort: true })
    .refine(isJson, `must be JSON text that nests at most ${JSON_DEPTH_MAX} deep`);
}

function isJson(text: string): boolean {
  try {
    assertJson(text);
  } catch {
    return false;
  }
  return text.length <= JSON_DEPTH_MAX || scanJson(text).depth <= JSON_DEPTH_MAX;
}

const DEPTH_RULE = `must be nested at most ${JSON_DEPTH_MAX} levels deep`;

const stepName = z.string().min(1).max(200);
const result = jsonText(VALUE_BYTES_MAX);

const placeInStep = z.tuple([stepName, counter(1), counter(1)]);

const callSchema = z.strictObject({
  request: jsonText(SUBMIT_REQUEST_CHARS_MAX),
  payload: jsonText(VALUE_BYTES_MAX),
  step: placeInStep.optional(),
  number: counter(1).optional(),
  restored: z.boolean().optional(),
}).refine(({ step, number }) => (step === undefined) !== (number === undefined), {
  message: "must have either step or number",
}).meta({ id: "WorkerCall" });

type Call = z.output<typeof callSchema>;

/** The ids of jobs depend on these numbers, so they must be those that `submit` reports had. */
function isNumberedInOrder(calls: readonly Call[]): boolean {
  const kept = new Set(calls.flatMap(({ number, restored }) => restored && number || []));
  let next = 0;
  return calls.every(({ number }) => {
    if (number === undefined || kept.has(number)) return true;
    do next++; while (kept.has(next));
    return number === next;
  });
}

const waitId = z.string().max(WAIT_ID_CHARS_MAX);
const orderShape = {
  after: waitId.optional(),
  outer: z.tuple([stepName, counter(1)]).optional(),
  afterError: z.literal(true).optional(),
};
const waitKey = { name: z.string().min(1).max(REPORTED_NAME_CHARS_MAX), turn: counter(1) };
const newWait = {
  ...waitKey,
  check: z.string().max(WAIT_NAME_CHARS_MAX).optional(),
  after: orderShape.after,
  stepsSince: counter(0).optional(),
};
const timeShape = {
  delayMs: whole(0, DURATION_MS_MAX).optional(),
  untilMs: whole(0, INSTANT_MS_END - 1).optional(),
};
const childShape = {
  request: jsonText(SUBMIT_REQUEST_CHARS_MAX),
  payload: jsonText(VALUE_BYTES_MAX),
};
const PAYLOADS_RULE =
  `must end with the payload that brings them to ${WAIT_PAYLOAD_CHARS_MAX} characters`;

function arePayloadsBounded(payloads: readonly string[]): boolean {
  return payloads.slice(0, -1).reduce((sum, one) => sum + one.length, 0) < WAIT_PAYLOAD_CHARS_MAX;
}

const newWaitSchema = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("sleep"), ...newWait, ...timeShape }).refine(
    ({ delayMs, untilMs }) => (delayMs === undefined) !== (untilMs === undefined),
    "must have either delayMs or untilMs",
  ),
  z.strictObject({
    kind: z.literal("signal"),
    ...newWait,
    ...timeShape,
    signal: z.string().regex(SIGNAL_NAME, SIGNAL_NAME_RULE),
  }).refine(
    ({ delayMs, untilMs }) => delayMs === undefined || untilMs === undefined,
    "must not have both delayMs and untilMs",
  ),
  z.strictObject({
    kind: z.literal("call"),
    ...newWait,
    ...childShape,
    detached: z.boolean().optional(),
    undo: childShape.request.optional(),
  }),
  z.strictObject({
    kind: z.literal("each"),
    ...newWait,
    ...childShape,
    total: whole(0, FAN_OUT_ITEMS_MAX),
    concurrency: whole(1, FAN_OUT_CONCURRENCY.max),
    maxFailures: whole(1, FAN_OUT_ITEMS_MAX).optional(),
  }),
], "must be a wait whose kind is sleep, signal, call or each").meta({ id: "WorkerWait" });

const waitsShape = {
  known: counter(0),
  begin: z.array(newWaitSchema).max(NEW_WAITS_MAX).refine(
    (waits) => arePayloadsBounded(waits.map((wait) => "payload" in wait ? wait.payload : "")),
    PAYLOADS_RULE,
  ),
  awaited: z.array(waitId).max(3 * JOURNAL_LINES_MAX),
  // The libraries of 0.10.0 name 2.
  revision: z.int().min(2).max(REVISION)
    .optional(),
};

const rerunSchema = z.array(z.union([z.tuple([stepName, counter(1), counter(1)]), stepName])).max(
  JOURNAL_LINES_MAX,
)
  .optional();

const submittedSchema = z.array(callSchema)
  .refine(isNumberedInOrder, "must have the calls outside of steps in order, from number 1 on")
  .optional();

const runMs = whole(0, DURATION_MS_MAX).optional();
const agoMs = runMs;

const begunSchema = z.strictObject({
  name: stepName,
  turn: counter(1),
  try: counter(1).optional(),
  ...orderShape,
  runMs: runMs.unwrap(),
  agoMs,
  error: z.strictObject({ name: z.string(), message: z.string() }).optional(),
}).meta({ id: "WorkerBegunStep" });

const emitEntrySchema = z.strictObject({
  name: stepName,
  turn: counter(1),
  value: jsonText(CHUNK_CHARS_MAX).optional(),
  discard: z.literal(true).optional(),
}).refine(({ value, discard }) => (value === undefined) !== (discard === undefined), {
  message: "must have either value or discard",
}).meta({ id: "WorkerEmitEntry" });

function report<Kind extends string, Shape extends z.ZodRawShape>(kind: Kind, shape: Shape) {
  return z.strictObject({ token, kind: z.literal(kind), seq: counter(0).optional(), ...shape });
}

const unreadSchema = z.array(z.strictObject({
  name: z.string().regex(SIGNAL_NAME, SIGNAL_NAME_RULE),
  body: jsonText(SMALL_VALUE_BYTES_MAX),
  signalKey: z.string().max(WAIT_NAME_CHARS_MAX).optional(),
  byKey: z.literal(true).optional(),
})).max(JOURNAL_LINES_MAX).optional();

const reportSchema = z.discriminatedUnion(
  "kind",
  [
    report("progress", { percent: z.number().min(0).max(100) }),
    report("check", {}),
    report("status", {
      value: jsonText(STATUS_CHARS_MAX),
      beforeError: z.literal("").or(jsonText(STATUS_CHARS_MAX)).optional(),
    }),
    report("begun", { steps: z.array(begunSchema).max(BEGUN_STEPS_MAX) }),
    report("cooldown", { ...timeShape, pause: z.enum(PAUSE_SCOPES) }).refine(
      ({ delayMs, untilMs }) => (delayMs === undefined) !== (untilMs === undefined),
      "must have either delayMs or untilMs",
    ),
    report("log", { lines: z.array(z.string()).min(1).max(JOURNAL_LINES_MAX) }),
    report("checkpoint", {
      value: jsonText(CHECKPOINT_CHARS_MAX),
      final: z.literal(true).optional(),
      note: jsonText(CHECKPOINT_NOTE_CHARS_MAX).optional(),
    }),
    report("step", {
      name: stepName,
      turn: counter(1),
      result,
      submitted: z.array(callSchema).optional(),
      submitOrder: z.array(z.union([counter(1), placeInStep])).optional(),
      inner: z.array(z.tuple([stepName, counter(1)])).optional(),
      ...orderShape,
      status: jsonText(STATUS_CHARS_MAX).optional(),
      nested: z.boolean().optional(),
      position: counter(0).optional(),
      try: counter(1).optional(),
      emitted: counter(1).optional(),
      error: errorSchema.optional(),
      retryable: z.boolean().optional(),
      backoffMs: whole(0, DURATION_MS_MAX).optional(),
      runMs,
      agoMs,
    }),
    report("undo", {
      name: stepName,
      turn: counter(1),
      try: counter(1).optional(),
      dropped: z.literal(true).optional(),
      ...childShape,
    }),
    report("cursor", { name: stepName, turn: counter(1), value: jsonText(CURSOR_CHARS_MAX.each) }),
    report("emit", {
      first: counter(1),
      entries: z.array(emitEntrySchema).min(1).max(EMIT_REPORT_MAX.entries),
    }),
    report("wait", waitsShape),
    report("items", {
      ...waitKey,
      request: childShape.request,
      page: whole(0, FAN_OUT_PAGES_MAX),
      payloads: z.array(childShape.payload).min(1).max(ITEMS_PER_PAGE_MAX)
        .refine(arePayloadsBounded, PAYLOADS_RULE),
    }),
    report("outcomes", {
      batch: z.string().regex(BATCH_NAME, "must be the batch of a fan-out's result"),
      page: whole(0, FAN_OUT_PAGES_MAX),
      after: whole(0, JOURNAL_LINES_MAX),
    }),
    report("waiting", waitsShape),
    report("submit", { call: callSchema }),
    report("completed", {
      result: result.optional(),
      submitted: submittedSchema,
      unread: unreadSchema,
      runMs,
    }),
    report("continued", {
      payload: childShape.payload,
      submitted: submittedSchema,
      unread: unreadSchema,
    }),
    report("failed", {
      error: errorSchema,
      retryable: z.boolean().optional(),
      retryAfterMs: whole(0, DURATION_MS_MAX).optional(),
      rerun: rerunSchema,
      runMs,
    }),
    report("postponed", {
      ...timeShape,
      rerun: rerunSchema,
      pause: z.enum(PAUSE_SCOPES).optional(),
    }).refine(
      ({ delayMs, untilMs }) => (delayMs === undefined) !== (untilMs === undefined),
      {
        message: "must have either delayMs or untilMs",
      },
    ),
    report("timeout", {}),
    report("cancelled", {}),
    report("interrupted", { begun: z.boolean().optional() }),
  ],
  "must be a report whose kind is progress, status, begun, log, checkpoint, step, cursor, emit, undo, submit, wait, items, outcomes, cooldown, completed, continued, failed, waiting, postponed, timeout, cancelled or interrupted",
)
  .meta({ id: "WorkerReport" });

const envelope = {
  poll: z.strictObject({
    number: counter(1),
    free: counter(1),
    waitMs: whole(0, POLL_WAIT_MS_MAX).optional(),
  }).optional(),
  heartbeat: z.strictObject({
    held: z.array(token).max(HELD_MAX),
    finishedPoll: counter(0),
    state: z.enum(["stopping", "stopped"], "must be stopping or stopped").optional(),
  }).optional(),
};

/** The request, with its declaration and its reports still unread. */
export const workSchema = z.compile(z.strictObject({
  ...envelope,
  worker: z.unknown().optional(),
  reports: z.array(z.unknown()).max(REPORTS_MAX).optional(),
}));

/** The request as it is documented. */
export const shownWorkSchema = z.strictObject({
  worker: z.union([workerSchema, knownWorkerSchema]),
  ...envelope,
  reports: z.array(reportSchema).max(REPORTS_MAX).optional(),
}).meta({ id: "WorkRequest" });

export const UNKNOWN_DECLARATION = new Problem(
  "unknown-declaration",
  "this node doesn't know that declaration, or the key has changed; nothing was applied. " +
    "Send the request again with the whole declaration in `worker`",
);

/** Reads the field `worker`. Some workers send their whole declaration with every request, so those are remembered. */
export class DeclarationReader {
  #known = new Map<string, { readonly principal: Principal; readonly worker: WorkerInfo }>();
  #chars = 0;
  /** Who has last sent a declaration's digest. A key that changes gets a new principal. */
  readonly #senders = new WeakMap<WorkerInfo, Principal>();

  constructor(
    private readonly digests: WorkerService["digests"] | undefined,
    private readonly allows: Allows,
    /** The node's own. */
    private readonly handlers: () => readonly HandlerInfo[] = () => [],
  ) {}

  read(sent: unknown, principal: Principal): WorkerInfo | Problem {
    const hasDigest = typeof sent === "object" && sent !== null && "declaration" in sent;
    const worker = hasDigest ? this.#resolve(sent, principal) : this.#readWhole(sent, principal);
    return worker instanceof Problem ? worker : oldLibraryProblem(worker.sdk) ?? worker;
  }

  /** A declaration was checked against the rights of its key, so it holds only for that key with those rights. */
  #resolve(sent: unknown, principal: Principal): WorkerInfo | Problem {
    const checked = check(digestSchema, { worker: sent });
    if (!checked.ok) return invalid(checked.errors);
    const { id, declaration } = checked.value.worker;
    const worker = this.digests?.declaration(id, declaration);
    if (worker === undefined) return UNKNOWN_DECLARATION;
    if (this.#senders.get(worker) === principal) return worker;
    if (JSON.stringify(worker.key) !== JSON.stringify(keyOf(principal))) return UNKNOWN_DECLARATION;
    this.#senders.set(worker, principal);
    return worker;
  }

  #readWhole(sent: unknown, principal: Principal): WorkerInfo | Problem {
    const text = JSON.stringify(sent ?? null);
    const known = this.#known.get(text);
    if (known?.principal === principal) return known.worker;
    if (isDeeper(sent, JSON_DEPTH_MAX)) return invalid([{ path: "worker", message: DEPTH_RULE }]);
    if (text.length > DECLARATION_CHARS_MAX) {
      const message = `must be at most ${DECLARATION_CHARS_MAX} characters of JSON`;
      return invalid([{ path: "worker", message }]);
    }
    const checked = check(declarationSchema, { worker: sent });
    if (!checked.ok) return invalid(checked.errors);
    const worker = workerOf(checked.value.worker, { sent: sent as SentWorker, principal });
    const denied = denialOf(worker) ?? builtInNameProblem(worker, this.handlers());
    if (denied !== null) return denied;
    const early = worker.handlers.map((one) => whyTooEarly(one, this.allows)).find(Boolean);
    // The worker tries again, because the gate also closes for a moment when a node joins.
    if (early) return new Problem("not-ready", early);
    if (this.#chars > REMEMBERED_CHARS_MAX) [this.#known, this.#chars] = [new Map(), 0];
    this.#known.set(text, { principal, worker });
    this.#chars += text.length;
    return worker;
  }
}

type SentWorker = z.input<typeof workerSchema>;

function workerOf(
  declared: z.output<typeof workerSchema>,
  { sent, principal }: { readonly sent: SentWorker; readonly principal: Principal },
): WorkerInfo {
  const handlers = declared.handlers.map((
    { name, queue, retry, timeout, idleTimeout, grace, schedule },
    at,
  ) => ({
    name,
    ...given({ queue, retry: retry && given(retry), timeoutMs: timeout, graceMs: grace }),
    ...given({ idleTimeoutMs: idleTimeout }),
    ...given({ options: sharedFormOf(defaultOptionsIn(sent.handlers[at]!), retry) }),
    ...scheduleFields(schedule),
  } satisfies WorkerHandler));
  return {
    id: declared.id,
    handlers,
    ...(declared.fallback && { fallback: true }),
    queues: declared.queues ?? null,
    leaseMs: declared.leaseMs ?? LEASE_MS.standard,
    key: keyOf(principal),
    concurrency: declared.concurrency ?? null,
    name: declared.name ?? null,
    host: declared.host ?? null,
    sdk: declared.sdk ?? null,
    pid: declared.pid ?? null,
  };
}

function keyOf({ name, namespaces, limits }: Principal): WorkerKey {
  return {
    name,
    namespaces,
    handlers: limits?.handlers ?? null,
    ...given({ queue: limits?.queue ?? undefined, waitingMax: limits?.waitingMax ?? undefined }),
  };
}

/** A worker that names what its key doesn't allow would wait for these jobs in vain. */
function denialOf(worker: WorkerInfo): Problem | null {
  const { key, queues, handlers } = worker;
  const named = [...queues ?? [], ...handlers.flatMap(({ queue }) => queue ?? [])];
  const queue = named.find((one) => !covers(key.namespaces, one));
  if (queue !== undefined) return forbidden(`the queue ${queue} is outside the key's namespaces`);
  const scheduled = handlers.find((one) =>
    one.schedule !== undefined && !covers(key.namespaces, scheduleQueueOf(one, key))
  );
  if (scheduled !== undefined) {
    return forbidden(
      `the schedule of ${scheduled.name} would use the queue ${scheduleQueueOf(scheduled, key)}, ` +
        "which is outside the key's namespaces: declare a queue for the handler",
    );
  }
  if (takesCommands(worker)) return null;
  const handler = handlers.flatMap((
    { name, options },
  ) => [name, String(options?.onFailure ?? name)])
    .find((name) => key.handlers?.includes(name) === false);
  return handler ? forbidden(`the key doesn't allow the handler ${handler}`) : null;
}

/** A node runs the jobs of its built-in handlers itself, so the worker would get none. */
function builtInNameProblem({ handlers }: WorkerInfo, own: readonly HandlerInfo[]): Problem | null {
  const taken = new Set(own.flatMap(({ name, kind }) => kind === "builtin" ? name : []));
  const errors = handlers.flatMap(({ name }, at) => {
    const message = `"${name}" is the name of a built-in handler, which would run these jobs ` +
      `instead of the worker. Rename the worker's handler and its jobs, for example to "app.${name}"`;
    return taken.has(name) ? { path: `worker.handlers[${at}].name`, message } : [];
  });
  return errors.length > 0 ? invalid(errors) : null;
}

type SentReport = z.output<typeof reportSchema>;

const compiledReports = new Map<unknown, z.ZodType<SentReport>>();

/** Each kind's schema is compiled when it is first needed. Zod can't compile them as one, because errors are recursive. */
function schemaOfReport(sent: unknown): z.ZodType<SentReport> {
  const kind = (sent as { readonly kind?: unknown } | null)?.kind;
  if (!compiledReports.has(kind)) {
    const schema = reportSchema.options.find(({ shape }) => shape.kind.value === kind);
    if (schema !== undefined) compiledReports.set(kind, z.compile(schema));
  }
  return compiledReports.get(kind) ?? reportSchema;
}

/** The report, or what is wrong with it. Its JSON is put in one line: a line break would end a record of a stream. */
export function readReport(
  sent: unknown,
  { nowMs, valueBytesMax }: { readonly nowMs: number; readonly valueBytesMax: number },
): Report | string {
  if (isDeeper(sent, JSON_DEPTH_MAX)) return `the report: ${DEPTH_RULE}`;
  const tooLarge = whyValueTooLarge(sent, valueBytesMax);
  if (tooLarge !== undefined) return tooLarge;
  const checked = check(schemaOfReport(sent), sent);
  if (!checked.ok) {
    return checked.errors.map(({ path, message }) => `${path || "the report"}: ${message}`).join(
      "; ",
    );
  }
  const report = checked.value;
  const unfit = whyStandIn(report);
  if (unfit !== undefined) return unfit;
  const { token, seq } = report;
  switch (report.kind) {
    case "progress":
    case "begun":
      return report;
    case "status":
    case "checkpoint":
      return { ...report, value: inOneLine(report.value) };
    case "check":
      return { kind: "log", token, lines: [] };
    case "cooldown": {
      const { kind, pause, delayMs = 0, untilMs = nowMs + delayMs } = report;
      return { kind, token, seq, pause, untilMs };
    }
    case "log":
      return {
        ...report,
        lines: report.lines.map((line) => shortenWithLength(line, LOG_LINE_CHARS_MAX)),
      };
    case "step": {
      const { name, result, turn, submitted = [], inner = [], position, error, backoffMs } = report;
      if (report.emitted !== undefined && error !== undefined) {
        return "emitted: is only for a step with a result; discard the chunks of a failed try";
      }
      const marks = given({
        position,
        submitOrder: report.submitOrder,
        nested: report.nested || undefined,
        after: report.after,
        outer: report.outer,
        afterError: report.afterError,
        status: report.status && inOneLine(report.status),
        try: report.try,
        emitted: report.emitted,
        error: error && boundedError(error),
        retryable: report.retryable || undefined,
        backoffMs,
      });
      // A job has no more steps; only uses that failed can be beyond this.
      const effects = {
        submitted: submitted.map(callOf),
        inner: inner.slice(0, JOURNAL_LINES_MAX),
        ...marks,
      };
      const step = submitted.length + inner.length + Object.keys(marks).length > 0
        ? [name, inOneLine(result), turn, effects] as const
        : [name, inOneLine(result), turn] as const;
      const { runMs, agoMs } = report;
      return {
        kind: "step",
        token,
        seq,
        step,
        ...(runMs !== undefined && { times: { runMs, agoMs } }),
      };
    }
    case "emit": {
      const entries = report.entries.map(({ name, turn, value }) =>
        value === undefined
          ? { name, turn, discard: true } as const
          : { name, turn, value: inOneLine(value) }
      );
      if (!fitsReport(entries)) {
        return `entries: must end with the one that brings them to ${EMIT_REPORT_MAX.chars} characters`;
      }
      return { kind: "wait", token, seq, request: { kind: "emit", first: report.first, entries } };
    }
    case "wait":
    case "items":
    case "cursor":
    case "undo":
    case "outcomes":
      return { kind: "wait", token, seq, request: report };
    case "waiting": {
      const { known, begin, awaited, revision } = report;
      return { kind: "end", token, outcome: suspension({ known, begin, awaited, revision }) };
    }
    case "submit":
      return { kind: "submit", token, call: callOf(report.call), number: report.call.number ?? 0 };
    case "completed": {
      const { result = "null", runMs } = report;
      const unread = report.unread?.map((one) => ({ ...one, body: inOneLine(one.body) }));
      const outcome = {
        kind: "ok",
        result: inOneLine(result),
        runMs,
        ...(unread && { unread }),
      } as const;
      return { kind: "end", token, outcome, submitted: report.submitted?.map(callOf) ?? [] };
    }
    case "continued": {
      const unread = report.unread?.map((one) => ({ ...one, body: inOneLine(one.body) })) ??
        [];
      const outcome = {
        kind: "ok",
        result: inOneLine(report.payload),
        continues: { unread },
      } as const;
      return { kind: "end", token, outcome, submitted: report.submitted?.map(callOf) ?? [] };
    }
    default:
      return { kind: "end", token, outcome: outcomeOf(report, nowMs) };
  }
}

function callOf({ request, payload, step, number, restored }: Call): JobRequestCall {
  return {
    kind: "submit",
    request,
    payload,
    ...(step && { step }),
    ...(number && { number }),
    ...(restored && { restored }),
  };
}

type Unsuccessful = Extract<
  SentReport,
  { kind: "failed" | "postponed" | "timeout" | "cancelled" | "interrupted" }
>;

function outcomeOf(end: Unsuccessful, nowMs: number): AttemptOutcome {
  switch (end.kind) {
    case "failed": {
      const { error, retryable = true, retryAfterMs, rerun, runMs } = end;
      return {
        kind: "error",
        error: boundedError(error),
        retryable,
        ...given({ retryAfterMs, rerun, runMs }),
      };
    }
    case "postponed": {
      const postponedToMs = end.untilMs ?? nowMs + (end.delayMs ?? 0);
      return {
        kind: "interrupted",
        error: postponedReport(postponedToMs),
        postponedToMs,
        ...given({ rerun: end.rerun, pause: end.pause }),
      };
    }
    case "timeout":
      return { kind: "timeout", error: { name: "TimeoutError", message: "the attempt timed out" } };
    case "cancelled":
      return { kind: "cancelled" };
    case "interrupted": {
      const error = {
        name: "Interrupted",
        message: "the attempt was interrupted because its worker is shutting down",
      };
      return { kind: "interrupted", error, ...(end.begun === false && { begun: false }) };
    }
  }
}
