/**
 * Overrides: says where a queue's stored settings take the place of those in the configuration.
 *
 * Intuition: only a queue to which the configuration gives settings has something to override. Limits of keys that the
 * configuration doesn't name are additions.
 * @module
 */
import { NAMED_SPANS } from "../../runtime/duration.ts";
import { ownLimits, type Rate, type RunLimits } from "../limiter/limits.ts";
import type { QueueState } from "./state.ts";

const DIFFERENCES_SHOWN = 5;

/** A setting's name, and its value as people read it. */
type Field = readonly [name: string, text: string];

/** Tells whether the configuration sets anything for the queue whose settings in it are `configured`. */
export function isSetByConfiguration(configured: QueueState): boolean {
  return configured.followsConfiguration === true;
}

/** The warning about a queue whose settings in force differ from the configured ones; undefined: they don't. */
export function overrideWarning(inForce: QueueState, configured: QueueState): string | undefined {
  if (inForce.followsConfiguration || !isSetByConfiguration(configured)) return undefined;
  const keys = Object.keys(configured.keys ?? {});
  const wanted = new Map(fieldsOf(configured, keys));
  const differences = fieldsOf(inForce, keys).filter(([name, text]) => text !== wanted.get(name))
    .map(([name, text]) => `${name} is ${text}, not ${wanted.get(name)}`);
  if (differences.length === 0) return undefined;
  const more = differences.length - DIFFERENCES_SHOWN;
  return `the stored settings of the queue ${inForce.name} override cluster.json: ` +
    differences.slice(0, DIFFERENCES_SHOWN).join("; ") + (more > 0 ? `; and ${more} more` : "") +
    `. ${resetAdvice(inForce)}`;
}

/** The warning for the change after which a queue no longer follows the configuration. */
export function detachWarning(queue: QueueState): string {
  return `the settings of the queue ${queue.name} are now stored, so later edits of cluster.json ` +
    `don't apply to it. ${resetAdvice(queue)}`;
}

function resetAdvice({ name }: QueueState): string {
  return `To follow the file again, run: orrery queue ${name} --reset`;
}

function fieldsOf(queue: QueueState, keys: readonly string[]): Field[] {
  const { ordered = false, inherit = false } = queue.perKey;
  return [
    ...limitFields("", queue),
    ...limitFields("perKey.", queue.perKey),
    ["perKey.ordered", String(ordered)],
    ["perKey.inherit", String(inherit)],
    ...keys.flatMap((key) => limitFields(`keys.${key}.`, ownLimits(queue.keys, key))),
  ];
}

function limitFields(prefix: string, { concurrency, rate }: RunLimits): Field[] {
  return [
    [`${prefix}concurrency`, String(concurrency ?? "unset")],
    [`${prefix}rate`, rate === null ? "unset" : rateText(rate)],
  ];
}

function rateText({ limit, perMs, burst }: Rate): string {
  const [per = `${perMs / 1_000} s`] = Object.entries(NAMED_SPANS).find(([, ms]) => ms === perMs) ??
    [];
  return `${limit} per ${per}${burst === undefined ? "" : ` with a burst of ${burst}`}`;
}
