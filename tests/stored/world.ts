/**
 * World: a store with some data of every kind, and the configuration of its node.
 *
 * Everything is kept for ten years, so that the stored texts don't expire.
 * @module
 */
import { ask } from "../scenarios/mixed_traffic.ts";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import type { PostgresProcess } from "../support/postgres_process.ts";
import type { Release } from "../support/previous_release.ts";
import type { Receiver } from "../support/receiver.ts";
import type { Workspace } from "../support/workspace.ts";

/** A node on a restored store. */
export interface Opened {
  /** The release that wrote it. */
  readonly version: Release;
  readonly client: Client;
  readonly workspace: Workspace;
  /** The server, if the store was restored from a dump of PostgreSQL. */
  readonly postgres?: PostgresProcess | undefined;
}

/** Further data, which the stores have from some release on. */
export interface Addition {
  readonly since: Release;
  /** Texts by their paths in the workspace. */
  readonly files: Readonly<Record<string, string>>;
  /** Further sections of `cluster.json`. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** Sections that only the release which wrote the store has, because they are this version's behaviour. */
  readonly releaseConfig?: Readonly<Record<string, unknown>>;
  /** Paths to read whose answers stay the same. */
  readonly read: readonly string[];
  fill(client: Client, store: Pick<Opened, "postgres">): Promise<void>;
  /** Stores what must come after the answers were read. May return the secret of an API key. */
  finish(client: Client, version: Release): Promise<string | undefined>;
  /** Stores what needs that key. */
  withKey?(client: Client): Promise<void>;
  /** Stores what a running node would consume. */
  afterKill?(store: Pick<Opened, "postgres">): Promise<void>;
  assertGoesOn(opened: Opened): Promise<void>;
}

/** The longest that anything is kept. */
const LONG = "3650d";
const RETENTION = { completed: LONG, failed: LONG };
/** The secret for the webhook's signatures. */
export const SIGNING_SECRET = "a secret that is for this test alone";

/** An address without a server. */
const NOWHERE = "http://127.0.0.1:9/none";
/** The webhook's filter. */
const WANTED = { states: ["completed"], queues: ["mail*"] };

/** Fields of `cluster.json`; `receiver` gets the alerts. */
export function configOf(receiver: string): Readonly<Record<string, unknown>> {
  return {
    shards: 4,
    retention: RETENTION,
    webhooks: { allowPrivate: true, allowHttp: true },
    alerts: {
      channels: { ops: { type: "webhook", url: `${receiver}/ops`, allowPrivate: true } },
      rules: [{ on: ["job.failed"], channels: ["ops"], group: 50, resolveAfter: "7d" }],
    },
  };
}

/** Fails the first attempt, with a stack that names no folder of this machine. */
const FAILING = {
  name: "flaky",
  payload: { plan: [{ name: "CardError", message: "no card", stack: "CardError: no card" }] },
};

/** The requests, in this order; jobs without a queue run at once. */
const JOBS: readonly Readonly<Record<string, unknown>>[] = [
  { id: "done", name: "echo", payload: { n: [1, null, "ü"] }, tags: ["eu", "new"], priority: 3 },
  { id: "stepped", name: "stepwise", retry: { attempts: 2, base: 1 } },
  { id: "logged", name: "talkative", payload: { ms: 1 } },
  { id: "long", name: "echo", payload: "x".repeat(2_000) },
  { ...FAILING, id: "dead", retry: { attempts: 1 } },
  {
    ...FAILING,
    id: "retrying",
    retry: { attempts: 5, backoff: "fixed", base: LONG, max: LONG, jitter: 0 },
  },
  { id: "later", name: "echo", payload: "later", delay: LONG },
  { id: "unknown", name: "nobody" },
  { id: "stopped", name: "echo", delay: LONG },
  { id: "under-way", name: "sleep", payload: { ms: 600_000 }, timeout: "1d" },
  {
    id: "waiting",
    name: "echo",
    payload: { to: "x" },
    queue: "still",
    concurrencyKey: "t-1",
    delivery: "at-most-once",
    timeout: "30s",
    sla: { startWithin: 1, finishWithin: LONG },
  },
  { name: "echo", queue: "still", unique: { key: "invoice-7", window: LONG } },
  { name: "echo", queue: "still", debounce: { key: "page-1", wait: LONG } },
  { name: "echo", throttle: { key: "page-1", every: LONG } },
  { name: "echo", throttle: { key: "page-1", every: LONG } },
];

const STILL = { name: "echo", queue: "still" };
const OTHERS: readonly (readonly [request: string, json?: unknown])[] = [
  ["PUT /queue/still", { paused: true }],
  [
    "PUT /queue/mail",
    { concurrency: 2, rate: { limit: 600, per: "minute" }, perKey: { concurrency: 1 } },
  ],
  ["PUT /calendar/free", { dates: ["2027-12-25", "2027-12-26"] }],
  ["POST /webhook", { id: "hook", url: NOWHERE, secret: SIGNING_SECRET, ...WANTED }],
  ["POST /webhook", {
    id: "resting",
    url: NOWHERE,
    secret: SIGNING_SECRET,
    names: ["never-*"],
    tags: ["eu"],
    batch: 7,
    progress: true,
    description: "rests",
  }],
  ["POST /webhook/resting/pause"],
  ["PUT /schedule/each", { every: "1s", job: STILL }],
  ["PUT /schedule/nightly", {
    cron: "0 2 * * mon-fri",
    timezone: "Europe/Berlin",
    jitter: "30s",
    overlap: "queue-one",
    misfire: { policy: "catch-up", window: "1h", max: 3 },
    dst: { gap: "skip" },
    exclude: { dates: ["2027-01-01"], calendars: ["free"] },
    job: { name: "echo", payload: { of: "the night" }, retry: { attempts: 2 } },
  }],
  ["POST /schedule/nightly/pause", { note: "for the move" }],
  ["PUT /schedule/monthly", {
    rrule: "FREQ=MONTHLY;BYDAY=-1FR",
    startAt: "2036-01-01T00:00:00Z",
    count: 3,
    job: { name: "echo" },
  }],
  ["POST /flow", {
    id: "told",
    callback: { name: "echo", payload: {} },
    jobs: [{ key: "a", job: { name: "echo", payload: 1 } }],
  }],
  ["POST /flow", {
    id: "broken",
    jobs: [
      { key: "a", job: { ...FAILING, retry: { attempts: 1 } } },
      { key: "b", job: { name: "echo" }, dependsOn: ["a"] },
      { key: "c", job: { name: "echo" }, dependsOn: [{ key: "a", onFailure: "compensate" }] },
    ],
  }],
  ["POST /flow", {
    id: "trip",
    jobs: [
      { key: "a", job: { name: "echo", payload: 7 } },
      { key: "b", job: STILL, dependsOn: ["a"] },
    ],
  }],
  ["POST /job", { id: "mailed", name: "echo", queue: "mail.eu" }],
];

/** Paths to read whose answers stay the same without further requests. */
const READ = [
  ...["done", "stepped", "logged", "long", "dead", "retrying", "later", "unknown", "stopped"],
  ...["waiting", "mailed"],
].map((id) => `/job/${id}`);
const READ_ALSO = [
  ...["/job/logged/logs", "/job/stepped/logs", "/job/stepped/steps"],
  ...["/queue/mail", "/queue/still", "/calendar/free", "/schedule/nightly", "/schedule/monthly"],
  ...["/schedule/monthly/next?count=3", "/flow/told", "/flow/broken", "/flow/trip"],
  ...["/webhook/resting", "/jobs?state=completed&tag=eu", "/jobs?state=failed"],
  ...["/jobs?flowId=broken", "/flows?state=completed", "/schedules?state=paused"],
];

/** Answers by request. */
export type Answers = Readonly<Record<string, unknown>>;

/** Reads everything that stays the same, and `more` paths. */
export async function readAll(client: Client, more: readonly string[]): Promise<Answers> {
  const answers: Record<string, unknown> = {};
  for (const path of [...READ, ...READ_ALSO, ...more]) {
    answers[path] = (await client.get(path)).body;
  }
  return answers;
}

/** Fills the store of a node, until only `under-way` and `each` still change. */
export async function fill(client: Client): Promise<void> {
  for (const [request, json] of OTHERS) {
    const [method, path] = request.split(" ") as [string, string];
    const { status, body } = await client.send(path, { method, json });
    if (status >= 300) throw new Error(`${request}: ${status} ${JSON.stringify(body)}`);
  }
  for (const job of JOBS) await client.submit(job);
  await client.submit({ name: "echo", payload: "once" }, { "idempotency-key": "order-7" });
  await client.send("/job/stopped", { method: "DELETE" });
  const wanted: Readonly<Record<string, string>> = {
    done: "completed",
    stepped: "completed",
    logged: "completed",
    long: "completed",
    dead: "failed",
    retrying: "retrying",
    "under-way": "running",
    stopped: "cancelled",
    "trip/a": "completed",
    "trip/b": "pending",
    "broken/c": "completed",
    "told/~callback": "completed",
    mailed: "completed",
    unknown: "pending",
  };
  for (const [id, state] of Object.entries(wanted)) {
    await eventually(async () => {
      const { body } = await client.request<{ state: string }>(`/job/${encodeURIComponent(id)}`);
      return body.state === state || undefined;
    }, { what: `${id} to be ${state}` });
  }
  await eventually(async () => {
    const { body } = await client.request<{ sla: { breached: string[] } }>("/job/waiting");
    return body.sla.breached.length > 0 || undefined;
  }, { what: "the deadline to be missed" });
}

/** A message to a receiver. */
export interface Message {
  readonly headers: readonly string[];
  readonly body: unknown;
}

/**
 * Makes the webhook notify `receiver` of a job, and then disables it; returns its message and that of the alerts'
 * channel, by path.
 */
export async function tellHook(
  client: Client,
  receiver: Receiver,
): Promise<Readonly<Record<string, Message>>> {
  const send = async (url: string) => {
    await ask(client, "PUT /webhook/hook", { url, ...WANTED });
  };
  await send(`${receiver.url}/hook`);
  await ask(client, "POST /webhook/hook/resume");
  await client.submit({ name: "echo", queue: "mail.eu" });
  const told = await Promise.all(["/hook", "/ops"].map(async (path) => {
    const { headers, text } = await eventually(
      () => receiver.requests.findLast((one) => one.path === path),
      { what: `a request to ${path}` },
    );
    const names = [...headers.keys()].filter((name) => /^(webhook-|content-type)/.test(name));
    return [path, { headers: names, body: JSON.parse(text) }] as const;
  }));
  await send(NOWHERE);
  return Object.fromEntries(told);
}
