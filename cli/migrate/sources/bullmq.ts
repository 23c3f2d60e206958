/**
 * BullMq: reads the queues of BullMQ 5 and 6 from their Redis (migrate.M3).
 *
 * Intuition: a queue's lists of ids are read in one transaction, so a job that changes its state meanwhile is seen
 * exactly once. The jobs themselves are read a page at a time.
 *
 * Not here: what they become (bullmq_entries.ts).
 * @module
 */
import { Buffer } from "node:buffer";
import { isIP } from "node:net";
import { withCertificateAdvice } from "../../../runtime/certificate_advice.ts";
import { serverCheck } from "../../../runtime/server_check_driver.ts";
import { type Redis, redisClient } from "../deps.ts";
import { type Entry, SourceUnreachable, type StoreOptions } from "../entry.ts";
import { ranked } from "../fields.ts";
import {
  type Hash,
  jobEntry,
  type Listed,
  queueEntries,
  type Repeat,
  repeatEntry,
  urgencyOf,
} from "./bullmq_entries.ts";

const PAGE_JOBS = 500;
const SCAN_KEYS = 5_000;
const ANSWER_MS_MAX = 30_000;
/** The score of a delayed job is its time multiplied by this, plus a counter. */
const DELAY_SCALE = 0x1000;

/** The entries of all queues. Rejects with {@link SourceUnreachable}, or with what is wrong with the options. */
export async function* bullMqEntries(url: URL, options: StoreOptions): AsyncGenerator<Entry> {
  const { Redis } = await redisClient();
  // TLS refuses an address as a server's name.
  const tls = isIP(url.hostname.replace(/[[\]]/g, "")) ? {} : { servername: url.hostname };
  const redis = new Redis(url.href, {
    lazyConnect: true,
    retryStrategy: () => null,
    commandTimeout: ANSWER_MS_MAX,
    ...(url.protocol === "rediss:" && { tls: { ...tls, checkServerIdentity: serverCheck() } }),
  });
  let failure: Error | undefined;
  redis.on("error", (error: Error) => failure ??= error);
  try {
    await redis.connect();
    // A database that doesn't exist is only an event, after which the first one would be read.
    if (failure !== undefined) throw failure;
    yield* entriesOf(redis, options);
  } catch (error) {
    const { name, message } = failure ?? error as Error;
    const isLost = name !== "ReplyError" && (redis.status !== "ready" || /timed out/.test(message));
    throw new (isLost ? SourceUnreachable : Error)(
      `Redis at ${url.host}: ${withCertificateAdvice(message, "DENO_CERT")}`,
    );
  } finally {
    if (redis.status !== "end") redis.disconnect();
  }
}

async function* entriesOf(redis: Redis, options: StoreOptions): AsyncGenerator<Entry> {
  const { prefix = "bull", queue: only } = options;
  const chosen = (keys: readonly string[]) =>
    keys.filter((key) => key.startsWith(`${prefix}:`)).map((key) => key.slice(prefix.length + 1))
      .filter((name) => name === (only ?? name));
  const current = await queuesWith(redis, "meta");
  // Bull, the predecessor of BullMQ, has the same counter of ids, but no `meta`.
  const old = (await queuesWith(redis, "id"))
    .filter((key) => !current.some((queue) => `${key}:`.startsWith(`${queue}:`)));
  const [queues, oldQueues] = [chosen(current), chosen(old)];
  if (queues.length + oldQueues.length === 0) {
    const found = [...current, ...old];
    const others = found.length === 0 ? "" : `, but ${found.slice(0, 10).join(", ")}`;
    throw new Error(
      `there is no queue ${prefix}:${
        only ?? "*"
      }${others}: check --prefix, --queue and the URL's database`,
    );
  }
  yield* workersOf(redis, { prefix, queues });
  if ((await redis.info("cluster").catch(() => "")).includes("cluster_enabled:1")) {
    const text = "only this node's queues are read: import from each primary of the cluster";
    yield { kind: "note", from: "Redis", text };
  }
  for (const queue of queues) yield* queueOf(redis, { ...options, prefix, queue });
  for (const queue of oldQueues) yield await oldQueueEntry(redis, { prefix, queue });
}

/** The queues that have the key `name`, each with its prefix, sorted. */
async function queuesWith(redis: Redis, name: string): Promise<string[]> {
  const found = new Set<string>();
  for await (const keys of redis.scanStream({ match: `*:*:${name}`, count: SCAN_KEYS })) {
    for (const key of keys as string[]) found.add(key.slice(0, -`:${name}`.length));
  }
  return [...found].sort();
}

/** A queue of Bull 3 or 4 is named, with what is left in it. */
async function oldQueueEntry(
  redis: Redis,
  { prefix, queue }: { readonly prefix: string; readonly queue: string },
): Promise<Entry> {
  const key = (name: string) => `${prefix}:${queue}:${name}`;
  const counts = await answers<number>(redis.multi([
    ...["active", "paused", "wait"].map((name) => ["llen", key(name)]),
    ["zcard", key("delayed")],
  ]));
  const unfinished = counts.reduce((sum, count) => sum + count);
  const what = "is a queue of Bull 3 or 4, not of BullMQ";
  if (unfinished === 0) return { kind: "note", from: queue, text: `${what}, and has no jobs left` };
  return {
    kind: "skipped",
    from: `${queue} (${unfinished} unfinished)`,
    why: `${what}: let Bull finish its jobs, and create schedules for its repeatable jobs`,
  };
}

/** Workers name their connections after their queue. Some hosts don't allow the question. */
async function* workersOf(
  redis: Redis,
  { prefix, queues }: { readonly prefix: string; readonly queues: readonly string[] },
): AsyncGenerator<Entry> {
  const list = await redis.client("LIST").then(String, () => null);
  if (list === null) {
    yield {
      kind: "note",
      from: "Redis",
      text: "does not report whether workers are still connected",
    };
    return;
  }
  const clients = list.split("\n").filter((line) => line.includes(` db=${redis.options.db} `));
  const worked = queues.filter((queue) => {
    const name = ` name=${prefix}:${Buffer.from(queue).toString("base64")}`;
    return clients.some((line) => line.includes(`${name} `) || line.includes(`${name}:w:`));
  });
  if (worked.length === 0) return;
  const text = `workers of ${worked.join(", ")} are connected: stop them, or jobs run twice`;
  yield { kind: "in-use", text };
}

async function* queueOf(
  redis: Redis,
  options: StoreOptions & { readonly queue: string },
): AsyncGenerator<Entry> {
  const { prefix, queue, nowMs } = options;
  const key = (name: string) => `${prefix}:${queue}:${name}`;
  const { listed, repeated } = await listsOf(redis, { key, nowMs });
  const repeats = new Map<string, Repeat>();
  for (const [id, nextMs] of repeated) {
    repeats.set(id, { id, nextMs, hash: await redis.hgetall(key(`repeat:${id}`)) });
  }
  const levels = new Set<number>();
  const outline = ({ id }: Listed) => ["hmget", key(id), "priority", "rjk"];
  for await (const [{ id }, [priority, rjk]] of paged<(string | null)[]>(redis, listed, outline)) {
    levels.add(urgencyOf(priority));
    const repeat = repeats.get(rjk ?? "");
    if (repeat === undefined || !id.endsWith(`:${repeat.nextMs}`)) continue;
    repeats.set(repeat.id, { ...repeat, next: { id, hash: await redis.hgetall(key(id)) } });
  }
  const context = { ...options, levels: ranked(levels), repeats };
  yield* queueEntries(await redis.hgetall(key("meta")), context);
  for (const repeat of repeats.values()) yield repeatEntry(repeat, context);
  for await (const [job, hash] of paged<Hash>(redis, listed, ({ id }) => ["hgetall", key(id)])) {
    const isRunning = job.state === "stalled" && await redis.exists(key(`${job.id}:lock`)) === 1;
    yield jobEntry({ ...job, hash, isRunning }, context);
  }
  for (const state of ["completed", "failed"]) {
    const count = await redis.zcard(key(state));
    const text = `${state} jobs are not imported`;
    if (count > 0) yield { kind: "note", from: `${queue} (${count})`, text };
  }
}

/** The unfinished jobs, and the next time of each repeat. Those that wait get past times in their order. */
async function listsOf(
  redis: Redis,
  { key, nowMs }: { readonly key: (name: string) => string; readonly nowMs: number },
) {
  const [active = [], paused = [], wait = [], prioritized = [], parents = [], delayed, repeat] =
    await answers<string[]>(redis.multi([
      ...["active", "paused", "wait"].map((name) => ["lrange", key(name), 0, -1]),
      ...["prioritized", "waiting-children"].map((name) => ["zrange", key(name), 0, -1]),
      ...["delayed", "repeat"].map((name) => ["zrange", key(name), 0, -1, "WITHSCORES"]),
    ]));
  // Ids that begin with `0:` are markers, which wake workers.
  const waiting = [...paused.reverse(), ...wait.reverse(), ...prioritized]
    .filter((id) => !id.startsWith("0:"));
  const firstMs = nowMs - waiting.length;
  const listed = [
    ...active.map((id): Listed => ({ id, state: "stalled", atMs: firstMs - 1 })),
    ...waiting.map((id, at): Listed => ({ id, state: "waiting", atMs: firstMs + at })),
    ...parents.map((id): Listed => ({ id, state: "waiting-children", atMs: nowMs })),
    ...scored(delayed).map(([id, score]): Listed => {
      return { id, state: "delayed", atMs: Math.floor(score / DELAY_SCALE) };
    }),
  ];
  return { listed, repeated: scored(repeat) };
}

function scored(answer: readonly unknown[] = []): (readonly [string, number])[] {
  const flat = answer.flat();
  return flat.flatMap((id, at) =>
    at % 2 === 0 ? [[String(id), Number(flat[at + 1])] as const] : []
  );
}

/** Each job with the answer to its command. */
async function* paged<Answer>(
  redis: Redis,
  ...[jobs, command]: [jobs: readonly Listed[], command: (job: Listed) => string[]]
): AsyncGenerator<readonly [Listed, Answer]> {
  for (let from = 0; from < jobs.length; from += PAGE_JOBS) {
    const page = jobs.slice(from, from + PAGE_JOBS);
    const found = await answers<Answer>(redis.pipeline(page.map(command)));
    yield* page.map((job, at) => [job, found[at]!] as const);
  }
}

async function answers<Answer>(commands: ReturnType<Redis["pipeline"]>): Promise<Answer[]> {
  return (await commands.exec() ?? []).map(([error, answer]) => {
    if (error !== null) throw error;
    return answer as Answer;
  });
}
