/**
 * Cases of the round-trip test: for every kind of stored record, random requests that write one.
 * @module
 */
import { fc } from "../../runtime/testing/fast_check.ts";
import { draftOfAlertEvents } from "../../actors/alert/outbox.ts";
import { draftOfDeclaration } from "../../actors/declaration/behaviour.ts";
import { firstDeclaration } from "../../actors/declaration/declaration.ts";
import { draftOfFlowNews, type FlowNews } from "../../actors/flow/upfront/news.ts";
import { draftOfChildNews } from "../../actors/job/waits/outbox.ts";
import { draftOfNews } from "../../actors/order/outbox.ts";
import { draftOfSession, sessionActorId } from "../../actors/session/behaviour.ts";
import { draftOfWebhookEvent } from "../../actors/webhook/outbox.ts";
import { webhookEventSample } from "../../actors/webhook/testing/samples.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import {
  count,
  date,
  duration,
  instant,
  json,
  listOf,
  mostly,
  name,
  object,
  text,
} from "./nasty.ts";

export type Fields = Readonly<Record<string, unknown>>;

export interface RequestCase {
  /** The kinds of records that its requests leave in the store. */
  readonly kinds: readonly string[];
  readonly body: fc.Arbitrary<Fields>;
  /** Method and path; `id` differs for each sample. */
  readonly request: (id: string) => string;
  /** The field of the body that gets `id`. */
  readonly idField?: string;
  /** What to send after an accepted request. */
  readonly next?: (id: string, body: Fields) => readonly [request: string, json?: unknown];
  /** Where to read it. The first path's answer has it as a whole, or as an item of its one list. */
  readonly read: (id: string) => readonly string[];
  /** Fields that are read as they were sent. */
  readonly same: readonly string[];
}

/** Puts its payload into everything that an attempt can store. */
export const WRITER_HANDLER = `export default {
  name: "writer",
  isolation: "inline",
  async run(ctx, { text, value, fails }) {
    ctx.log(text);
    await ctx.call("echo", value, { name: "child" });
    await ctx.step("step", () => value);
    await ctx.checkpoint(value);
    if (!fails) return value;
    throw Object.assign(new Error(text, { cause: new Error(text) }), { name: text, code: text });
  },
};`;

const is = fc.constant;
const retry = object({}, {
  attempts: count,
  base: duration,
  max: mostly(["1d"], [1, "3650d"]),
  factor: mostly([1, 1.5, 10], [0, 1e308]),
  jitter: mostly([0, 5e-324, 1], [2]),
  on: listOf(text),
});
const JOB_OPTIONS = {
  payload: json,
  priority: mostly([0, 9], [-1, 10, 0.5]),
  tags: listOf(name),
  retry,
  timeout: duration,
  concurrencyKey: name,
  retention: object({}, { completed: duration, failed: duration }),
};
const JOB_FIELDS = ["name", "queue", "payload", "priority", "tags", "concurrencyKey"];
/** Jobs in this queue never run. */
export const STILL = "still";
const stillJob = object({ name, queue: is(STILL) }, JOB_OPTIONS);
const jobOfFlow = object({ name, queue: is(STILL) }, {
  ...JOB_OPTIONS,
  retention: object({}, { completed: mostly(["3d"], ["1d"]), failed: mostly(["400d"], ["0s"]) }),
});
const rate = object(
  { limit: count, per: mostly<unknown>(["second", "1001ms", "day"], [1, "2d"]) },
  { burst: mostly([1], [0, 1.5]) },
);

/** `receiver` is the address of a server that takes every request. */
export function requestCases(receiver: string): Readonly<Record<string, RequestCase>> {
  const url = fc.oneof(is(""), text).map((rest) => `${receiver}/hook?${rest}`);
  const job = { request: () => "POST /job", read: (id: string) => [`/job/${id}`], idField: "id" };
  return {
    // First, so that they get the events of the other cases.
    "webhook": {
      kinds: ["webhook", "webhook-event"],
      body: object({ url }, {
        description: text,
        tags: listOf(text),
        batch: count,
        secret: text.map((one) => one.padEnd(30, "s")),
      }),
      request: () => "POST /webhook",
      idField: "id",
      next: (id) => [`POST /webhook/${id}/pause`],
      read: (id) => [`/webhook/${id}`],
      same: ["url", "description", "tags", "batch"],
    },
    "queue": {
      kinds: ["queue"],
      body: object({ paused: fc.boolean() }, {
        concurrency: count,
        rate,
        weight: fc.integer({ min: 1, max: 100 }),
        perKey: object({ concurrency: count }),
        keys: listOf(name).map((keys) =>
          Object.fromEntries(keys.map((key) => [key, { concurrency: 1 }]))
        ),
      }),
      request: (id) => `PUT /queue/${id}`,
      read: (id) => [`/queue/${id}`],
      same: ["paused", "concurrency"],
    },
    "tenant limits": {
      kinds: ["tenant"],
      body: object({ concurrency: count }, { rate }),
      request: (id) => `PUT /tenant/${id}`,
      read: (id) => [`/tenant/${id}`],
      same: ["concurrency"],
    },
    "pause with an end": {
      kinds: ["pause"],
      body: fc.constant({ paused: true, for: "1d" }),
      request: (id) => `PUT /queue/${id}`,
      read: (id) => [`/queue/${id}`],
      same: ["paused"],
    },
    "rate limit in use": {
      kinds: ["limiter"],
      body: object({ perKey: object({ rate }) }),
      request: (id) => `PUT /queue/${id}`,
      next: (id) => ["POST /job", { name: "echo", queue: id, concurrencyKey: "__proto__" }],
      read: (id) => [`/queue/${id}`],
      same: [],
    },
    "ordered key": {
      kinds: ["order", "order-page"],
      body: fc.constant({ perKey: { ordered: true } }),
      request: () => "PUT /queue/ordered",
      next: () => [
        "POST /jobs",
        Array(8).fill({ name: "echo", queue: "ordered", concurrencyKey: "a@b/c", delay: "1d" }),
      ],
      read: () => ["/queue/ordered"],
      same: [],
    },
    "waiting job": {
      ...job,
      kinds: ["job", "deadline"],
      body: object({ name, queue: name, runAt: instant }, {
        ...JOB_OPTIONS,
        expires: fc.oneof(duration, instant),
        sla: object({}, {
          startWithin: duration,
          finishWithin: duration,
          succeedWithin: duration,
          cancelAfter: is("1h"),
        }),
      }),
      same: JOB_FIELDS,
    },
    "job that has run": {
      ...job,
      kinds: ["job", "incident", "history", "installation"],
      body: object({
        name: is("writer"),
        retry: is({ attempts: 1 }),
        payload: object({ text, value: json, fails: fc.boolean() }),
      }),
      read: (id) => [`/job/${id}`, `/job/${id}/logs`, `/job/${id}/steps`, `/job/${id}/timeline`],
      same: JOB_FIELDS,
    },
    "unique job": {
      kinds: ["unique"],
      body: fc.oneof(
        object({ unique: object({ key: text }, { window: duration }) }),
        object({ debounce: object({ key: text, wait: is("1d") }) }),
        object({ unique: object({ key: text }), signal: object({ name: is("add"), body: json }) }),
      ).map((rule) => ({ ...rule, name: "echo", queue: STILL })),
      request: () => "POST /job",
      read: (id) => [`/job/${encodeURIComponent(id)}`],
      same: ["name"],
    },
    "item of a list": {
      kinds: ["item"],
      body: object({
        name: is("echo"),
        queue: is(STILL),
        // The form of the ids that the clients generate.
        id: fc.nat().map((number) => String(number).padStart(26, "0")),
        payload: json,
        collect: object({ wait: is("1d") }, { key: text, size: count }),
      }),
      request: () => "POST /job",
      read: (id) => [`/job/${encodeURIComponent(id)}`],
      same: ["name"],
    },
    "calendar": {
      kinds: ["calendar"],
      body: object({ dates: fc.uniqueArray(date, { maxLength: 6 }).map((dates) => dates.sort()) }),
      request: (id) => `PUT /calendar/${id}`,
      read: (id) => [`/calendar/${id}`],
      same: ["dates"],
    },
    "schedule": {
      kinds: ["schedule"],
      body: fc.tuple(
        fc.oneof(
          object({ cron: mostly(["0 2 * * *", "0 0 29 2 *"], ["0 0 0 1 1 ? 0099", "\0"]) }),
          object({ every: duration }),
          object({ rrule: mostly(["FREQ=DAILY"], ["FREQ=DAILY;UNTIL=00990101T000000Z"]) }),
        ),
        object({ job: stillJob, startAt: instant }, {
          timezone: mostly(["Pacific/Kiritimati", "Australia/Lord_Howe"], ["__proto__"]),
          count,
          exclude: object({ dates: listOf(date) }),
          misfire: object({ policy: is("catch-up") }, { window: duration, max: count }),
        }),
      ).map((parts) => Object.assign({}, ...parts)),
      request: (id) => `PUT /schedule/${id}`,
      next: (
        id,
        { job },
      ) => [`POST /schedule/${id}/pause`, { note: JSON.stringify(job).slice(0, 99) }],
      read: (id) => [`/schedule/${id}`, `/schedule/${id}/next?count=2`],
      same: ["cron", "rrule", "timezone", "count"],
    },
    "flow": {
      kinds: ["flow"],
      body: fc.tuple(name, jobOfFlow, jobOfFlow).map(([key, first, second]) => ({
        jobs: [{ key, job: first }, { key: "last", job: second, dependsOn: [key] }],
      })),
      request: () => "POST /flow",
      idField: "id",
      read: (id) => [`/flow/${id}`],
      same: [],
    },
    "API key": {
      kinds: ["key"],
      body: object({ scopes: is(["read"]) }, {
        namespaces: listOf(name),
        handlers: listOf(name),
        expires: fc.oneof(instant, duration),
        rate: object({ requests: count }, { per: duration, burst: count }),
        waitingMax: count,
      }),
      request: () => "POST /key",
      idField: "name",
      read: () => ["/keys"],
      same: ["scopes", "namespaces", "handlers", "waitingMax"],
    },
    "alert channel": {
      kinds: ["alert-settings"],
      body: object({ type: fc.constantFrom("webhook", "pagerduty"), url, secret: text }),
      request: (id) => `PUT /alerts/channels/${id}`,
      read: () => ["/alerts/channels"],
      same: ["type"],
    },
    "alert rule": {
      kinds: ["alert-settings"],
      body: object({ on: is(["sla.start"]), channels: is(["ops"]) }, {
        match: object({ queue: listOf(text) }),
        threshold: object({}, { count, window: duration, rate: mostly([0.001, 1], [0, 2]) }),
        throttle: duration,
        silence: listOf(
          object({
            from: fc.oneof(
              instant,
              date.map((day) => `${day}T00:00Z`),
            ),
            to: is("9999-12-31T23:59Z"),
          }),
        ),
      }),
      request: (id) => `PUT /alerts/rules/${id}`,
      read: () => ["/alerts/rules"],
      same: ["on", "channels"],
    },
  };
}

/** A record that no request leaves behind: the node deletes it within a second, or it needs an identity provider or a handler. */
export interface DraftCase {
  readonly draft: (text: string, at: number) => Omit<Draft, "shard">;
  /** Finds the text in what was decoded. */
  readonly textOf: (state: never) => string;
}

const NOW_MS = 1_800_000_000_000;

/** By kind. */
export const DRAFT_CASES: Readonly<Record<string, DraftCase>> = {
  declaration: {
    draft: (text, at) =>
      draftOfDeclaration({
        ...firstDeclaration({ handler: `handler-${at}`, namespaces: ["team"] }, NOW_MS),
        queue: text,
      }),
    textOf: (state: { queue: string }) => state.queue,
  },
  session: {
    draft: (text, at) =>
      draftOfSession(sessionActorId(String(at)), {
        facts: { subject: text, name: text, groups: [text], sealed: "" },
        endsAtMs: NOW_MS,
        checkAtMs: NOW_MS,
      }, NOW_MS),
    textOf: (state: { facts: { name: string } }) => state.facts.name,
  },
  "child-news": {
    draft: (text, at) =>
      draftOfChildNews({ from: actorId("child"), nowMs: NOW_MS, version: at }, {
        ended: {
          parent: actorId("job"),
          end: { jobId: "child", state: "completed", result: text },
        },
      }),
    textOf: (state: { content: { ended: { end: { result: string } } } }) =>
      state.content.ended.end.result,
  },
  "flow-news": {
    draft: (detail, version) =>
      draftOfFlowNews({
        report: { jobId: actorId("job"), version, end: { status: "c", detail, keptToMs: 0 } },
        to: [{ id: "flow", node: 0, waits: false }],
      }, NOW_MS),
    textOf: (state: { content: FlowNews }) => state.content.report.end!.detail,
  },
  "order-news": {
    draft: (text, at) =>
      draftOfNews([{ key: actorId("key"), leave: [actorId("job"), text] }], {
        owner: actorId("job"),
        ticket: String(at),
        nowMs: NOW_MS,
      }),
    textOf: (state: { content: { leave: string[] }[] }) => state.content[0]!.leave[1]!,
  },
  report: {
    draft: (text, at) =>
      draftOfAlertEvents([{
        id: text,
        kind: "job.failed",
        status: "firing",
        subject: text,
        labels: {},
        message: text,
        atMs: NOW_MS,
      }], { id: actorId("failed"), nextVersion: at, nowMs: NOW_MS }),
    textOf: (state: { content: { message: string }[] }) => state.content[0]!.message,
  },
  news: {
    draft: (text, at) => {
      const event = webhookEventSample("failed", at);
      const job = { ...event.job, error: { name: text, message: text } };
      return draftOfWebhookEvent({ news: { ...event, job }, to: [], after: null });
    },
    textOf: (state: { content: { news: { job: { error: Error } } } }) =>
      state.content.news.job.error.message,
  },
};
