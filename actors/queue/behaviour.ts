/**
 * Queue: a kind of actor that holds a queue's settings. It never wakes and has no effects.
 *
 * Not here: the effect of a pause on due jobs (the dispatcher), and limits (the limiters).
 * @module
 */
import type { Behaviour, Step } from "../../runtime/actor/behaviour.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import {
  type Draft,
  type Indexing,
  passiveIndexing,
  type Snapshot,
} from "../../runtime/snapshot.ts";
import { decoded, withFields } from "../../runtime/unreadable.ts";
import {
  type KeyLimits,
  type RunLimits,
  sameKeyLimits,
  sameLimits,
  UNLIMITED,
} from "../limiter/limits.ts";
import { areSetLimits, changedTenantSettings } from "../tenant/limits.ts";
import { type NamedPause, PAUSE_KINDS } from "./named_pauses.ts";
import {
  type QueueMessage,
  type QueueReply,
  type QueueState,
  type TenantsMessage,
  updatedQueue,
  withAsked,
} from "./state.ts";

/** `Snapshot.kind` of a queue's settings. */
export const QUEUE_KIND = "queue";
/** The beginning of every queue's id; users' own ids must not begin so. */
export const QUEUE_ID_PREFIX = "queue~";

/** The label of every queue's settings, by which nodes find them among millions of jobs. */
export const LABEL_SETTINGS = "settings=queue";

const NOT_PLAIN = /[^A-Za-z0-9._:-]/gu;

/**
 * The id of the queue `name`'s settings; no two names share one. A character that is invalid in ids, or separates the
 * part that selects the shard, is replaced by its hexadecimal code between `=`. Throws `InvariantError` when the result
 * is too long for an id, which never happens with up to 190 plain characters.
 */
export function queueId(name: string): ActorId {
  const escaped = name.replace(NOT_PLAIN, (one) => `=${one.codePointAt(0)?.toString(16)}=`);
  return actorId(QUEUE_ID_PREFIX + escaped);
}

type Message = QueueMessage | TenantsMessage;

/** The behaviour of queues' settings. */
export const queueBehaviour: Behaviour<QueueState, Message, QueueReply, never> = {
  kind: QUEUE_KIND,
  decode: decodeQueue,
  encode: (state) => ({ head: encodeHead(state), index: indexingOf(state) }),
  receive: set,
};

/** The draft of a queue's settings, when they are changed for the first time, at `nowMs`. */
export function draftOfQueue(state: QueueState, nowMs: number): Omit<Draft, "shard"> {
  return {
    id: queueId(state.name),
    kind: QUEUE_KIND,
    createdAtMs: nowMs,
    head: encodeHead(state),
    body: JSON.stringify({ name: state.name }),
    index: indexingOf(state),
  };
}

/** Reads a queue's snapshot; throws a `corrupt` fault. */
export function decodeQueue({ id, head, body }: Snapshot): QueueState {
  return decoded(id, "a queue's settings", () => {
    const { name } = withFields(JSON.parse(body), { name: "string" });
    const stored = JSON.parse(head);
    const { tenants } = stored;
    const fields = withFields(tenants ? stored.settings : stored, { paused: "boolean" });
    const { paused, concurrency, rate, perKey, keys, pauses, followsConfiguration } = fields;
    const { weight } = fields;
    const limits = { concurrency, rate };
    if (!areLimits(limits) || !areLimits(perKey) || !areKeyLimits(keys)) {
      throw new TypeError("its limits are not valid");
    }
    if (!arePauses(pauses)) throw new TypeError("its pauses are not valid");
    if (tenants && !areSetLimits(tenants.common)) {
      throw new TypeError("its tenants' limits are not valid");
    }
    if (!isWeight(weight)) throw new TypeError("its weight is not valid");
    return {
      name,
      paused,
      ...(weight && { weight }),
      ...limits,
      perKey,
      ...(keys && { keys }),
      ...(pauses && { pauses }),
      ...(tenants && { tenants }),
      ...(followsConfiguration === true && { followsConfiguration }),
    };
  });
}

/** The settings that count for the queue with this id when its own can't be read: no job starts. */
export function pausedQueue(id: ActorId): QueueState {
  const name = id.slice(QUEUE_ID_PREFIX.length)
    .replace(/=([0-9a-f]+)=/g, (_, code) => String.fromCodePoint(parseInt(code, 16)));
  return { name, paused: true, ...UNLIMITED, perKey: UNLIMITED };
}

function set(state: QueueState, message: Message): Step<QueueState, QueueReply, never> {
  const next = changed(state, message);
  const isSame = sameSettings(state, next) &&
    state.followsConfiguration === next.followsConfiguration;
  return { state: isSame ? state : next, reply: { kind: "set" }, effects: [] };
}

function changed(state: QueueState, message: Message): QueueState {
  if (message.kind === "tenants") {
    const { tenants: before, ...settings } = state;
    const tenants = changedTenantSettings(before, message.change);
    return { ...settings, ...(tenants && { tenants }) };
  }
  const { kind: _, tenants: _known, pauseChange, keysInForce = state.keys, ...update } = message;
  if (pauseChange) return updatedQueue({ ...state, pauseChange });
  const { followsConfiguration, paused } = state;
  if (update.only === "reset") {
    return updatedQueue({ ...state, ...update, keys: keysInForce, paused });
  }
  if (update.only === "pause" && !followsConfiguration) return { ...state, paused: update.paused };
  const sent = { ...state, ...update, ...(followsConfiguration && { keys: keysInForce }) };
  if (update.asked === undefined) return updatedQueue(sent);
  const now = followsConfiguration ? { ...sent, paused } : state;
  return updatedQueue({ ...withAsked(now, update.asked), keyChanges: update.keyChanges ?? {} });
}

/** Tells whether two queues have the same settings, apart from their names. */
export function sameSettings(left: QueueState, right: QueueState): boolean {
  return left.paused === right.paused && sameLimits(left, right) && left.weight === right.weight &&
    !left.perKey.ordered === !right.perKey.ordered &&
    left.perKey.inherit === right.perKey.inherit &&
    sameLimits(left.perKey, right.perKey) && sameKeyLimits(left.keys, right.keys) &&
    JSON.stringify(left.pauses) === JSON.stringify(right.pauses) &&
    JSON.stringify(left.tenants) === JSON.stringify(right.tenants);
}

function encodeHead(state: QueueState): string {
  const { paused, concurrency, rate, perKey, keys, pauses, followsConfiguration } = state;
  const head = { paused, concurrency, rate, perKey, keys, pauses, followsConfiguration };
  const [settings, { tenants }] = [{ ...head, weight: state.weight }, state];
  // 0.10.0 would ignore tenants' limits. It can't read this form, and so starts no job in the pattern's queues.
  return JSON.stringify(tenants ? { tenants, settings } : settings);
}

function isWeight(value: unknown): value is number | undefined {
  return value === undefined || (Number.isInteger(value) && Number(value) >= 1);
}

function arePauses(value: unknown): value is readonly NamedPause[] | undefined {
  const isPause = (one: unknown) =>
    isObject(one) && PAUSE_KINDS.some((kind) => kind === one.kind) &&
    typeof one.name === "string" && typeof one.sinceMs === "number";
  return value === undefined || (Array.isArray(value) && value.every(isPause));
}

function areKeyLimits(value: unknown): value is KeyLimits | undefined {
  return value === undefined || (isObject(value) && Object.values(value).every(areLimits));
}

function areLimits(value: unknown): value is RunLimits {
  if (!isObject(value)) return false;
  const { concurrency, rate } = value;
  return (concurrency === null || typeof concurrency === "number") &&
    (rate === null || (isObject(rate) && typeof rate.limit === "number" &&
      typeof rate.perMs === "number" &&
      (rate.burst === undefined || typeof rate.burst === "number")));
}

function indexingOf({ name }: QueueState): Indexing {
  return passiveIndexing(QUEUE_KIND, { labels: [LABEL_SETTINGS, `queue=${name}`] });
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}
