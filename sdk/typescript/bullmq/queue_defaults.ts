/**
 * QueueDefaults: warns when a flow's job lacks the `defaultJobOptions` of a `Queue` in this process. As in BullMQ, only
 * that object's own jobs get them.
 * @module
 */
import process from "node:process";
import type { JobsOptions } from "./options.ts";

/** The names of the default options, by the queue's qualified name, until that queue has had its warning. */
const defaulted = new Map<string, readonly string[]>();
const warned = new Set<string>();

/** Remembers which options a `Queue` gives its jobs. */
export function noteDefaults(queue: string, defaults: JobsOptions): void {
  const names = Object.entries(defaults).filter(([, value]) => value !== undefined);
  if (names.length > 0 && !warned.has(queue)) defaulted.set(queue, names.map(([name]) => name));
}

/** Warns, once for each queue, if the options of a flow's job leave out any of them. */
export function warnOfMissingDefaults(queue: string, opts: JobsOptions): void {
  const missing = defaulted.get(queue)?.filter((name) => !(name in opts)) ?? [];
  if (missing.length === 0) return;
  defaulted.delete(queue);
  warned.add(queue);
  process.emitWarning(
    `A flow's job in the queue ${queue} doesn't get ${missing.join(", ")} from that Queue's ` +
      "`defaultJobOptions`, which flows ignore, as in BullMQ. Put these options into the job's " +
      "`opts`, or pass them to `FlowProducer.add` in `queuesOptions`.",
    "OrreryWarning",
    "flow-defaults",
  );
}
