/**
 * SqlSubmission: one call of `orrery.submit`, read by the rules of `POST /job`.
 *
 * The SQL function has checked much of it, but a role that may call the function may also insert rows itself. So nothing
 * is trusted but the role's name and namespaces, which the database enforces.
 * @module
 */
import { type JobSpec, QUEUE_DEFAULT, SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import type { DedupRule } from "../../actors/unique/spec.ts";
import { type ActorId, actorId, isActorId } from "../../runtime/ids.ts";
import { inOneLine, JsonPart } from "../../runtime/json/part.ts";
import type { InboxRow } from "../../runtime/store/inbox.ts";
import { namespaceKey } from "../../services/access/namespaced/jobs.ts";
import { covers } from "../../services/access/permissions.ts";
import type { Naming } from "../../services/jobs/service.ts";
import { whyOfKeys } from "../../services/jobs/submit/claimed_ids.ts";
import { sharedKeyHash } from "../../actors/unique/names_driver.ts";
import { whyReserved } from "../../services/jobs/submit/job_ids.ts";
import { idempotentJobId } from "../../services/jobs/submit/submission.ts";
import { parseJson } from "../../gateway/http/json_body.ts";
import { Problem } from "../../gateway/http/problem.ts";
import { JSON_DEPTH_MAX } from "../../gateway/limits.ts";
import { jobId, userDefinedName } from "../../gateway/schemas/fields.ts";
import { traceIdOf } from "../../gateway/http/request_headers.ts";
import { type JobDefaults, jobShape } from "../../gateway/jobs/job_request.ts";
import { SubmissionParser } from "../../gateway/jobs/submit/submission_parser.ts";

/** What a row asks for. `id` is the one that its caller was given. */
export type SqlSubmission =
  & { readonly row: InboxRow; readonly spec: JobSpec }
  & (
    | {
      readonly kind: "job";
      readonly id: ActorId;
      readonly naming: Exclude<Naming, { readonly kind: "generated" }>;
      /** The database has made its id for this call, so nothing but the row can repeat it. */
      readonly isOnlyOfRow?: boolean;
    }
    | {
      readonly kind: "unique";
      readonly id: ActorId;
      readonly gate: DedupRule;
      readonly relayId: ActorId;
    }
    /** `spec` has as much of the request as a failed job can keep. */
    | { readonly kind: "refused"; readonly why: string }
  );

interface Context {
  readonly defaults: JobDefaults;
  readonly nowMs: number;
}

type Fields = Readonly<Record<string, unknown>>;

/** The part after the `@` of the id of a unique job. */
const UNIQUE_NAME = /@(s[0-9a-f]{27})$/;

/** The trigger of a store that was last migrated by 0.10.0 or earlier adds these to requests. */
const VERSION_MARKS = [
  "queue-one needs 0.7.0",
  "collect needs 0.9.0",
  "sla.cancelAfter needs 0.10.0",
];

/** Never throws. */
export function readSqlRow(row: InboxRow, context: Context): SqlSubmission {
  const request = parseJson(row.request, JSON_DEPTH_MAX);
  const asked = request instanceof Problem ? {} : { ...request.value as Fields };
  const fields: Fields = Object.fromEntries(
    Object.entries(asked).filter(([name]) => !VERSION_MARKS.includes(name)),
  );
  const refused = (why: string) => refusal(row, { fields, why, ...context });
  const payload = parseJson(row.payload, JSON_DEPTH_MAX - 1, (text) => new JsonPart(text));
  if (payload instanceof Problem) return refused(reasonOf(payload, "payload"));
  if (payload.value instanceof JsonPart && !isJson(row.payload)) {
    return refused("payload: not JSON");
  }

  const { idempotencyKey, namespaces } = row;
  const isNamedByKey = idempotencyKey !== null || fields["unique"] !== undefined;
  const sent = { ...fields, payload: payload.value, ...(!isNamedByKey && { id: row.id }) };
  // A delay counts from the call. A job without one is due now, even if the database's clock is ahead.
  const fromMs = fields["delay"] === undefined ? Math.min(row.atMs, context.nowMs) : row.atMs;
  const parsed = new SubmissionParser({ wallMs: () => fromMs }, context.defaults)
    .parse(sent, { idempotencyKey, traceId: null, caller: { namespaces } });
  if (parsed instanceof Problem) return refused(reasonOf(parsed, "job"));
  const { queue } = parsed.spec;
  if (!covers(namespaces, queue)) { // (sql.Q3)
    return refused(`queue: ${queue} is outside the namespaces of the role ${row.submitter}`);
  }
  const spec = { ...parsed.spec, ...callerOf(row), ...traceIn(fields) };
  const naming = namespaces === null ? parsed.naming : namespaceKey(parsed.naming, [queue]);
  if (naming.kind === "own") {
    // Whatever its id looks like, it is not a client's: the row can be read again after any time.
    const { id } = naming;
    const isOnlyOfRow = fields["id"] === undefined;
    return { kind: "job", row, spec, naming: { kind: "own", id }, id: actorId(id), isOnlyOfRow };
  }
  if (naming.kind === "idempotent") {
    return { kind: "job", row, spec, naming, id: idempotentJobId(naming.key) };
  }
  const name = UNIQUE_NAME.exec(row.id)?.[1];
  if (naming.kind !== "gated" || naming.gate.mode !== "unique" || name === undefined) {
    return refused("debounce and throttle are only supported by POST /job");
  }
  if (naming.gate.signal !== undefined) return refused("signal is only supported by POST /job");
  const onConflict = naming.gate.onConflict === "queue-one" ? "queue-one" : "keep";
  const gate: DedupRule = { ...naming.gate, onConflict };
  const [id, relayId] = [actorId(`${sharedKeyHash(gate)}@${name}`), actorId(name)];
  return { kind: "unique", row, spec, gate, id, relayId };
}

/** The ids that the failed job of a refused row may have: the one that its caller was given, if usable, and another. */
export function refusalIdsOf(row: InboxRow): readonly ActorId[] {
  const [own, other] = [usableId(row), actorId(`refused-${row.atMs}-${row.n}`)];
  return own === null ? [other] : [own, other];
}

function refusal(
  row: InboxRow,
  { fields, why, defaults, nowMs }: Context & { readonly fields: Fields; readonly why: string },
): SqlSubmission {
  const { namespaces } = row;
  const name = userDefinedName.safeParse(fields["name"]).data ?? "unknown";
  const asked = userDefinedName.safeParse(fields["queue"]).data ??
    defaults.queueOf?.(name, namespaces) ?? QUEUE_DEFAULT;
  const queue = covers(namespaces, asked) ? asked : namespaces?.[0] ?? QUEUE_DEFAULT; // (sql.Q3)
  const { id: _id, unique: _unique, payload: _trace, ...options } = fields;
  const payload = keptPayload(row.payload);
  const { valid, dropped } = validPartOf({ ...options, name, queue }, {
    row,
    defaults,
    isList: payload.startsWith("["),
  });
  const spec: JobSpec = {
    ...valid ?? { ...SPEC_DEFAULTS, name, queue, runAtMs: nowMs },
    payload,
    // With its own, the failed job might be gone before anybody has seen it.
    retention: defaults.retention,
    ...callerOf(row),
  };
  const lacking = fields["unique"] === undefined ? dropped : [...dropped, "unique"];
  const note = lacking.length === 0 ? "" : `. A retry runs the job without ${lacking.join(", ")}`;
  return { kind: "refused", row, spec, why: why + note };
}

/** The job of a request without its invalid fields, and their names. `valid` is absent if that doesn't mend it. */
function validPartOf(
  fields: Fields,
  { row, defaults, isList }: {
    readonly row: InboxRow;
    readonly defaults: JobDefaults;
    /** The payload is a list, as `collect: false` demands. */
    readonly isList: boolean;
  },
): { readonly valid?: JobSpec; readonly dropped: readonly string[] } {
  const parser = new SubmissionParser({ wallMs: () => row.atMs }, defaults);
  const context = { idempotencyKey: null, traceId: null, caller: { namespaces: row.namespaces } };
  const optional = Object.keys(fields).filter((name) => name !== "name" && name !== "queue");
  const dropped: string[] = [];
  for (;;) {
    const kept = Object.entries(fields).filter(([name]) => !dropped.includes(name));
    const parsed = parser.parse(
      { ...Object.fromEntries(kept), payload: isList ? [] : null },
      context,
    );
    if (!(parsed instanceof Problem)) return { valid: parsed.spec, dropped };
    const named = (parsed.more.errors ?? []).map(({ path }) => path.split(/[.[]/)[0]);
    const wrong = optional.filter((name) => named.includes(name) && !dropped.includes(name));
    if (wrong.length === 0) return { dropped: optional };
    dropped.push(...wrong);
  }
}

/** Not an id made of a key, so that the corrected request can use the key; nor one that a flow or a job may need. */
function usableId({ id }: InboxRow): ActorId | null {
  const isFree = jobId.safeParse(id).success && !id.includes("/") && whyReserved(id) === null &&
    whyOfKeys(id, []) === null;
  return isFree && isActorId(id) ? id : null;
}

/** A payload that no job may have is kept as a string. That fits, because the inbox bounds its rows. */
function keptPayload(text: string): string {
  const isValid = !(parseJson(text, JSON_DEPTH_MAX - 1, JSON.parse) instanceof Problem);
  return isValid ? inOneLine(text) : JSON.stringify(text);
}

/** See runtime/store/postgres/sql/submit_checks.sql. A trace context that can't be read costs no job. */
function traceIn({ payload: text }: Fields): Partial<JobSpec> {
  if (typeof text !== "string") return {};
  const parsed = parseJson(text, JSON_DEPTH_MAX);
  if (parsed instanceof Problem) return {};
  const traceContext = jobShape.traceContext.safeParse(parsed.value).data;
  if (traceContext === undefined) return {};
  return { traceContext, traceId: traceIdOf(traceContext["traceparent"] ?? null) };
}

function callerOf({ submitter, namespaces }: InboxRow): Pick<JobSpec, "submitter" | "namespaces"> {
  return { submitter: `sql:${submitter}`, ...(namespaces !== null && { namespaces }) };
}

function isJson(text: string): boolean {
  return !(parseJson(text, Infinity, JSON.parse) instanceof Problem);
}

function reasonOf({ more: { errors = [] }, detail }: Problem, whole: string): string {
  return errors.map(({ path, message }) => `${path || whole}: ${message}`).join("; ") || detail;
}
