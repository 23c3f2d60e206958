/**
 * WorkerDefaults: what a node knows of a worker's `defaults`. The worker applies them itself.
 * @module
 */
import { defaultsNamed, type HandlerDefaults, STEPS_RESTART_MARK } from "../../runtime/defaults.ts";
import { parseDuration } from "../../runtime/duration.ts";
import type { WorkerInfo } from "./protocol.ts";

type Worker = Pick<WorkerInfo, "sdk">;

/** The `sdk` of a worker that has no `defaults`, and no other library on top with rules of its own. */
const PLAIN_SDK = new RegExp(`^orrery-(js|python|go)/\\S+( ${STEPS_RESTART_MARK})?$`);

/** A worker names its `defaults` in its `sdk`, because nodes before 0.8.0 refuse unknown fields. */
function nameIn({ sdk }: Worker): string | null {
  return /^\S+ defaults\/([\d.]+)/.exec(sdk ?? "")?.[1] ?? null;
}

/** Tells whether the worker lets the result of a step restart its default timeout. */
export function restartsTimeouts({ sdk }: Worker): boolean {
  return sdk?.includes(STEPS_RESTART_MARK) ?? false;
}

export function handlerDefaultsOf(worker: Worker): HandlerDefaults | undefined {
  const given = defaultsNamed(nameIn(worker))?.handlers;
  return given &&
    {
      strict: given.strict,
      timeoutMs: parseDuration(given.timeout) ?? null,
      stepsRestartTimeout: restartsTimeouts(worker),
    };
}

/** Says how the worker's `defaults` differ from the node's, as the rest of a sentence that begins with the worker. */
export function defaultsDifference(worker: Worker, ofNode: string | null): string | undefined {
  const own = nameIn(worker);
  if (own === ofNode || own === null && !PLAIN_SDK.test(worker.sdk ?? "")) return undefined;
  const title = (name: string | null) => name === null ? "no defaults" : `defaults "${name}"`;
  const remedy = ofNode === null
    ? `start the node with --defaults ${own}, or set that in cluster.json`
    : "give the worker the same";
  return `has ${title(own)}, but this node has ${
    title(ofNode)
  }: ${remedy}; see docs/new-project.md`;
}
