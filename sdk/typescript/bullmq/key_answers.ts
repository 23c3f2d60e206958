/**
 * KeyAnswers: what Redis would reply to the reads of BullMQ's keys that a node can answer exactly.
 * @module
 */
import { Buffer } from "node:buffer";
import { NotSupportedError } from "./differences.ts";
import { ownerIdOf, type QueueKey } from "./keys.ts";
import type { Link } from "./link.ts";
import { shownIdOf } from "./names.ts";
import { nextRuns } from "./next_runs.ts";
import { openRuns } from "./run.ts";
import { listSchedulers } from "./schedulers.ts";

/** Resolves with a raw reply, or with undefined if the key isn't BullMQ's. */
type Answer = (link: Link) => Promise<Buffer[] | Buffer | null | undefined>;

/** `args` are those after the key. */
export function answerTo(command: string, key: QueueKey, args: string[]): Answer | undefined {
  if (isLockRead(command, key)) return (link) => tokenOf(link, key);
  if (command !== "zrange" || args.join(" ") !== "0 -1") return undefined;
  const list = key.rest === "repeat" ? schedulerKeys : key.rest === "delayed" ? delayedIds : null;
  if (list === null) return undefined;
  return async (link) => {
    await link.order.settled();
    // Programs read these while they start, and may go on without their workers if that fails.
    await link.patientClient.jobs({ queue: link.queue, limit: 1 });
    return (await list(link)).map((member) => Buffer.from(member));
  };
}

export function isLockRead(command: string, { rest }: QueueKey): boolean {
  return command === "get" && rest.endsWith(":lock");
}

async function schedulerKeys(link: Link): Promise<string[]> {
  return (await listSchedulers(link)).map(({ key }) => key);
}

async function delayedIds(link: Link): Promise<string[]> {
  const times = new Map((await nextRuns(link)).map(({ id, runAt }) => [id, Date.parse(runAt)]));
  for (const state of ["scheduled", "retrying"] as const) {
    for await (const jobs of link.pages({ state, order: "oldest" })) {
      for (const job of jobs) if (!job.upfront?.waiting) times.set(job.id, Date.parse(job.runAt));
    }
  }
  return [...times].sort(([, one], [, other]) => one - other)
    .map(([id]) => shownIdOf(link.queue, id));
}

/** Only the process that runs a job has its token. */
async function tokenOf(link: Link, key: QueueKey): Promise<Buffer | null | undefined> {
  const job = await link.find(ownerIdOf(key));
  if (job?.state !== "running") return job && null;
  const run = openRuns.get(job.id);
  const token = run?.ctx.signal.aborted ? undefined : run?.job?.token;
  if (token !== undefined) return Buffer.from(token);
  const text = `${key.prefix}:${key.name}:${key.rest}`;
  throw new NotSupportedError("keys", `\`get\` of ${text}, because another process runs this job`);
}
