/**
 * Keys: BullMQ's keys in Redis, and how to tell them from an application's.
 * @module
 */
import { PREFIX_DEFAULT } from "./names.ts";

/** What `queue.keys` has. */
export const KEY_NAMES: readonly string[] = (
  " active wait waiting-children paused id delayed prioritized stalled-check completed failed " +
  "stalled repeat limiter meta events pc marker de"
).split(" ");

/** Deduplication ids, metrics and schedulers. A scheduler's run is a job. */
const FURTHER_NAMES = /^(de:|metrics:(completed|failed)(:data)?$|repeat:(?!.+:\d+$))/;
export const JOB_PARTS: readonly string[] = [
  "lock",
  "logs",
  "dependencies",
  "processed",
  "failed",
  "unsuccessful",
];

export interface QueueName {
  readonly prefix: string;
  readonly name: string;
}

/** A key that begins with a queue's qualified name. */
export interface QueueKey extends QueueName {
  readonly rest: string;
}

/** The names of this process's queues, by prefix. */
const opened = new Map<string, Set<string>>([[PREFIX_DEFAULT, new Set()]]);

export function noteQueue({ prefix, name }: QueueName): void {
  opened.set(prefix, (opened.get(prefix) ?? new Set<string>()).add(name));
}

export function isOpened({ prefix, name }: QueueName): boolean {
  return opened.get(prefix)?.has(name) ?? false;
}

export function openedQueues(): QueueName[] {
  return [...opened].flatMap(([prefix, names]) => [...names].map((name) => ({ prefix, name })));
}

/** Applications use a prefix of their own for other keys too, so there it takes a queue that this process has opened. */
export function queueKeyOf(key: string): QueueKey | undefined {
  let found: QueueKey | undefined;
  for (const [prefix, names] of opened) {
    if (!key.startsWith(prefix) || key[prefix.length] !== ":") continue;
    const end = key.indexOf(":", prefix.length + 1);
    const name = key.slice(prefix.length + 1, end);
    if (end < 0 || name === "" || !(prefix === PREFIX_DEFAULT || names.has(name))) continue;
    if (found && found.prefix.length > prefix.length) continue;
    found = { prefix, name, rest: key.slice(end + 1) };
  }
  return found;
}

/** Tells whether it is BullMQ's whichever jobs there are. */
export function isOfQueue({ rest }: QueueKey): boolean {
  return KEY_NAMES.includes(rest) || FURTHER_NAMES.test(rest);
}

/** For a key such as that of a job's log. */
export function ownerIdOf({ rest }: QueueKey): string | undefined {
  const part = JOB_PARTS.find((one) => rest.endsWith(`:${one}`));
  return part && rest.slice(0, -part.length - 1);
}

/** The pattern of `KEYS` or `SCAN`. */
export function regExpOf(pattern: string): RegExp {
  const escape = (text: string) => text.replace(/[^\w]/g, "\\$&");
  const source = pattern.replace(
    /\\(.)|\[(\^?)((?:\\.|[^\]])*)\]|\*+|./gs,
    (part, escaped?: string, not?: string, set?: string) => {
      if (set === undefined) {
        return part[0] === "*" ? ".*" : part === "?" ? "." : escape(escaped ?? part);
      }
      const members = set.replace(
        /\\(.)|(.)-(.)|./gs,
        (member, escaped?: string, from?: string, to?: string) =>
          from ? [from, to!].sort().map(escape).join("-") : escape(escaped ?? member),
      );
      return `[${not}${members}]`;
    },
  );
  return new RegExp(`^${source}$`, "s");
}
