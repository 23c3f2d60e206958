/**
 * Names: what BullMQ's queues, jobs and schedulers are called in Orrery, and back.
 *
 * Intuition: BullMQ's ids belong to a queue and Orrery's don't, so they get the queue's name in front. Events have only
 * the id, so the way back needs nothing else.
 * @module
 */
import { Buffer } from "node:buffer";
import { hashOf, idOf, nameOf } from "../foreign.ts";

export const PREFIX_DEFAULT = "bull";
export const SCHEDULE_PREFIX = "bullmq:";
/** A node would run such a job itself, and names may come from an application's users. */
const NODES_OWN = /^(orrery\..*|amqp|command|echo|fail|http|kafka|noop|sleep|sqs)$/;
const PLAIN_NAME = /^[A-Za-z0-9]([\w.:-]{0,98}[A-Za-z0-9])?$/;
const ID_CHARS_MAX = 200;

/** A prefix of its own becomes a namespace. A colon ends the queue in a job's id, so it gives way to a dot and a hash. */
export function queueNameOf(name: string, prefix: string = PREFIX_DEFAULT): string {
  const namespace = nameOf(
    prefix.includes(":") ? `${prefix.replaceAll(":", ".")}-${hashOf(prefix)}` : prefix,
  );
  const isDefault = prefix === "" || namespace === PREFIX_DEFAULT;
  const queue = isDefault ? nameOf(name) : idOf(`${namespace}.${nameOf(name)}`);
  return queue.startsWith("orrery.") ? idOf(`bullmq.${queue}`) : queue;
}

/** If two queues get the same name, this holds for at least one of them. */
export function isAmbiguous(name: string, prefix: string): boolean {
  return name.includes(".") || nameOf(name) !== name ||
    !prefix.includes(":") && nameOf(prefix) !== prefix;
}

export function handlerNameOf(name: string): string {
  const plain = PLAIN_NAME.test(name) ? name : nameOf(name);
  return NODES_OWN.test(plain) ? idOf(`bullmq.${plain}`) : plain;
}

/** Other characters are written as `=` and their bytes. An id that is still too long ends in a hash. */
export function storedIdOf(queue: string, id: string): string {
  const escape = (text: string) => Buffer.from(text).toString("hex").replace(/../g, "=$&");
  const stored = `${queue}:${id.replace(/[^\w.:+-]+/g, escape)}`;
  if (stored.length <= ID_CHARS_MAX) return stored;
  const hash = `~${hashOf(id)}`;
  return stored.slice(0, ID_CHARS_MAX - hash.length) + hash;
}

/** Such an id can't be read back from the stored one. */
export function isCut(stored: string): boolean {
  return stored.length === ID_CHARS_MAX && stored.includes("~");
}

/** The id that programs see. One that Orrery has generated stays as it is. */
export function shownIdOf(queue: string, stored: string): string {
  if (stored.startsWith(`${queue}:`) && !stored.includes("@")) {
    const unescape = (text: string) => Buffer.from(text.replaceAll("=", ""), "hex").toString();
    return stored.slice(queue.length + 1).replace(/(=[\da-f]{2})+/g, unescape);
  }
  const prefix = `${SCHEDULE_PREFIX}${queue}:`;
  if (!stored.startsWith(prefix)) return stored;
  const [, label, time] = /^(.*)@(?:trigger-)?(\d.*Z)$/.exec(stored.slice(prefix.length)) ?? [];
  return time === undefined ? stored : `repeat:${label}:${Date.parse(time)}`;
}

/** The ids under which the job that programs see as `id` may be stored, the likeliest first. */
export function candidatesOf(queue: string, id: string): string[] {
  const own = storedIdOf(queue, id);
  const run = runOf(queue, id);
  if (run !== undefined) {
    const fireId = fireIdOf(run.scheduleId, run.atMs);
    return [fireId, fireId.replace("@", "@trigger-"), own];
  }
  if (/^[\da-z]{26}$/.test(id)) return [id, own];
  return /^\w[\w.:@~+=-]{0,199}$/.test(id) && shownIdOf(queue, id) === id ? [own, id] : [own];
}

/** The possible stored ids of a job that is gone, and may have had no `jobId`. Those of deduplicated jobs have an `@`. */
export function generatedIdsOf(queue: string, id: string): string[] {
  const candidates = candidatesOf(queue, id);
  return runOf(queue, id) ? candidates : [candidates.at(id.includes("@") ? -1 : 0)!];
}

/** Undefined: the job that programs see as `id` is no run of a scheduler. */
export function runOf(queue: string, id: string): { scheduleId: string; atMs: number } | undefined {
  const [, key, ms] = /^repeat:(.+):(\d{1,13})$/.exec(id) ?? [];
  return key === undefined ? undefined : { scheduleId: scheduleIdOf(queue, key), atMs: Number(ms) };
}

export function fireIdOf(scheduleId: string, atMs: number): string {
  return `${scheduleId}@${new Date(atMs).toISOString().replace(".000Z", "Z")}`;
}

/** The time for which a schedule has made this job. Undefined for all other jobs, also for triggered ones. */
export function fireMsOf(stored: string): number | undefined {
  const time = stored.startsWith(SCHEDULE_PREFIX) && /@(\d[^@]*Z)$/.exec(stored)?.[1];
  return time ? Date.parse(time) : undefined;
}

/** `label` is a scheduler's id, or what {@link labelOf} has made of a key. */
export function scheduleIdOf(queue: string, label: string): string {
  return SCHEDULE_PREFIX + idOf(`${queue}:${label}`);
}

/** The key of a repeatable job is a hash, which tells people nothing. */
export function labelOf(key: string, name: string): string {
  return isHash(key) ? `${nameOf(name)}-${hashOf(key)}` : key;
}

export function isHash(key: string): boolean {
  return /^[\da-f]{32}$/.test(key);
}
