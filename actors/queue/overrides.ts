/**
 * Overrides: says where a queue's stored settings take the place of those in the configuration.
 *
 * Intuition: only a queue to which the configuration gives settings has something to override. Limits of keys that the
 * configuration doesn't name are additions. They are no reason for a warning, but a reset drops them, so any advice to
 * reset names them.
 * @module
 */
import { NAMED_SPANS } from "../../runtime/duration.ts";
import { ownLimits, type Rate, type RunLimits } from "../limiter/limits.ts";
import type { QueueState } from "./state.ts";

/** How many differences, and how many keys, a warning names. */
const SHOWN_MAX = 5;

/** A setting that a reset changes, with its values as people read them. */
export interface SettingChange {
  readonly setting: string;
  readonly from: string;
  readonly to: string;
}

/** A setting's name, and its value as people read it. */
type Field = readonly [name: string, text: string];

/** Tells whether the configuration sets anything for the queue whose settings in it are `configured`. */
export function isSetByConfiguration(configured: QueueState): boolean {
  return configured.followsConfiguration === true;
}

/** All that a reset changes, also the limits of keys that only the store has. */
export function resetChanges(inForce: QueueState, configured: QueueState): SettingChange[] {
  return changesOf(inForce, configured, Object.keys({ ...configured.keys, ...inForce.keys }));
}

/** The settings of the configuration that stored ones override. */
export function overriddenSettings(inForce: QueueState, configured: QueueState): SettingChange[] {
  if (inForce.followsConfiguration || !isSetByConfiguration(configured)) return [];
  return changesOf(inForce, configured, Object.keys(configured.keys ?? {}));
}

/** The warning about a queue whose settings in force differ from the configured ones; undefined: they don't. */
export function overrideWarning(inForce: QueueState, configured: QueueState): string | undefined {
  const differences = overriddenSettings(inForce, configured)
    .map(({ setting, from, to }) => `${setting} is ${from}, not ${to}`);
  if (differences.length === 0) return undefined;
  return `the stored settings of the queue ${inForce.name} override cluster.json: ` +
    `${firstFew(differences, "; ")}. ${resetAdvice(inForce, configured)}`;
}

/** The `perKey.inherit` that counts. Undefined: the queue was stored without one, and the configuration has it on. */
export function inheritOf(inForce: QueueState, configured: QueueState): boolean | undefined {
  return inForce.perKey.inherit ?? (configured.perKey.inherit ? undefined : false);
}

/** The warning for the change after which a queue no longer follows the configuration. */
export function detachWarning(queue: QueueState, configured: QueueState): string {
  return `the settings of the queue ${queue.name} are now stored, so later edits of cluster.json ` +
    `don't apply to it. ${resetAdvice(queue, configured)}`;
}

function resetAdvice({ name, keys = {} }: QueueState, configured: QueueState): string {
  const added = Object.keys(keys).filter((key) => !Object.hasOwn(configured.keys ?? {}, key));
  const loss = added.length === 0
    ? ""
    : `, but drops the limits of the keys that the file lacks: ${firstFew(added, ", ")}. ` +
      "To keep those, add them to the file first, or go on changing this queue through the API";
  return `A reset makes it follow the file again${loss}. ` +
    `To see what a reset would change, run: orrery queue ${name} --reset --dry-run`;
}

function firstFew(texts: readonly string[], separator: string): string {
  const more = texts.length - SHOWN_MAX;
  return [...texts.slice(0, SHOWN_MAX), ...more > 0 ? [`and ${more} more`] : []].join(separator);
}

function changesOf(
  before: QueueState,
  after: QueueState,
  keys: readonly string[],
): SettingChange[] {
  const wanted = new Map(fieldsOf(after, keys));
  const inherit = inheritOf(before, after) ?? true;
  return fieldsOf({ ...before, perKey: { ...before.perKey, inherit } }, keys)
    .map(([setting, from]) => ({ setting, from, to: wanted.get(setting)! }))
    .filter(({ from, to }) => from !== to);
}

function fieldsOf(queue: QueueState, keys: readonly string[]): Field[] {
  const { ordered = false, inherit = false } = queue.perKey;
  return [
    ...limitFields("", queue),
    ["weight", String(queue.weight ?? 1)],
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

export function rateText({ limit, perMs, burst }: Rate): string {
  const [per = `${perMs / 1_000} s`] = Object.entries(NAMED_SPANS).find(([, ms]) => ms === perMs) ??
    [];
  return `${limit} per ${per}${burst === undefined ? "" : ` with a burst of ${burst}`}`;
}
