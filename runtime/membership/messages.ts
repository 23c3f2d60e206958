/**
 * Membership messages: what nodes send each other about the cluster's members, and its decoder.
 *
 * Intuition: an update is the whole record of a member, so that each is enough by itself, whatever was lost before.
 * Loads change all the time and are sent separately, which is cheap.
 *
 * Invariant: membership.D1. What is decoded is bounded in every part, holds safe numbers only, and no fields beyond the
 * known ones: it can be kept, compared and passed on.
 * @module
 */
import type { InstanceId, NodeName } from "../ids.ts";
import {
  ADDRESS_CHARS_MAX,
  NODE_WORD_MAX,
  PIGGYBACK_LOADS_MAX,
  PIGGYBACK_UPDATES_MAX,
  ROLES_MAX,
  SYNC_MEMBERS_MAX,
} from "../limits.ts";

/** Where a node takes messages: `host:port`. */
export type Address = string;

/** States of a member, in order of precedence. `left`: it announced that it leaves. */
export const STATUSES = ["alive", "suspect", "dead", "left"] as const;
/** One of {@link STATUSES}. */
export type MemberStatus = typeof STATUSES[number];

/** What a node says of itself. Only the node changes it, and raises its version with every change. */
export interface Metadata {
  /** Where other nodes reach it. */
  readonly peer: Address;
  /** Where its HTTP API listens; empty when it has none. */
  readonly http: Address;
  readonly roles: readonly string[];
  /** Its share of the work, relative to the others, above 0. */
  readonly weight: number;
  /** Attempts that it runs at once. */
  readonly slots: number;
  /** Its program's version. */
  readonly version: string;
  /** Versions of the protocol that it supports, both included. */
  readonly protocol: { readonly min: number; readonly max: number };
  /** It takes no new work. */
  readonly draining: boolean;
  /** It is about to leave: if it falls silent, it has left. */
  readonly leaving: boolean;
}

/** All that is known of a member, except its load. */
export interface MemberRecord {
  readonly name: NodeName;
  readonly boot: InstanceId;
  /** When it started, ms since 1970 by its own clock: of two instances of a name the later one is the node. */
  readonly bornMs: number;
  /** Raised by the member alone, to refute a suspicion. */
  readonly incarnation: number;
  readonly status: MemberStatus;
  /** The node that says so. */
  readonly by: InstanceId;
  readonly metaVersion: number;
  readonly meta: Metadata;
}

/** How busy a node is. */
export interface Load {
  /** Attempts running. */
  readonly running: number;
  /** Jobs that have a slot, and wait for a permit or for the commit of their start. */
  readonly waiting: number;
}

/** A member's load; the higher version is the newer. */
export interface LoadReport {
  readonly boot: InstanceId;
  readonly version: number;
  readonly load: Load;
}

/** What every message piggybacks. */
export interface Piggyback {
  readonly from: InstanceId;
  readonly updates: readonly MemberRecord[];
  readonly loads: readonly LoadReport[];
}

/** A message from node to node. */
export type SwimMessage =
  /**
   * Asks `target` whether it is there. Number 0 asks a suspect to refute, and expects no answer. A receiver other than
   * `target`, such as a later instance at the same address, drops it.
   */
  | Piggyback & { readonly kind: "ping"; readonly seq: number; readonly target: InstanceId }
  /** Asks the receiver to ping `target` for the sender, and to report the result. */
  | Piggyback & {
    readonly kind: "ping-req";
    readonly seq: number;
    readonly target: InstanceId;
    readonly address: Address;
  }
  /** The target of `seq` answered. */
  | Piggyback & { readonly kind: "ack"; readonly seq: number }
  /** The receiver works, but the target of `seq` has not answered it so far. */
  | Piggyback & { readonly kind: "nack"; readonly seq: number }
  /** Updates only. */
  | Piggyback & { readonly kind: "gossip" }
  /** A part of the sender's whole view; with `ask`, the receiver answers with its own. */
  | Piggyback & { readonly kind: "sync"; readonly ask: boolean };

/** Updates that a piggyback may hold beyond its bound: the records of its receiver and of its sender. */
const PIGGYBACK_EXTRAS_MAX = 2;

type Fields = Readonly<Record<string, unknown>>;

/** Decodes a message from outside; undefined when it is invalid (membership.D1). Cost: O(its size). */
export function decodeMessage(raw: unknown): SwimMessage | undefined {
  if (!isFields(raw) || !isWord(raw["from"])) return undefined;
  const kind = raw["kind"];
  const updates = list(raw["updates"], {
    max: kind === "sync" ? SYNC_MEMBERS_MAX : PIGGYBACK_UPDATES_MAX + PIGGYBACK_EXTRAS_MAX,
    decode: decodeRecord,
  });
  const loads = list(raw["loads"], {
    max: kind === "sync" ? SYNC_MEMBERS_MAX : PIGGYBACK_LOADS_MAX,
    decode: decodeLoad,
  });
  if (updates === undefined || loads === undefined) return undefined;
  const piggyback: Piggyback = { from: raw["from"] as InstanceId, updates, loads };
  if (kind === "gossip") return { kind, ...piggyback };
  if (kind === "sync") {
    const ask = raw["ask"];
    return typeof ask === "boolean" ? { kind, ask, ...piggyback } : undefined;
  }
  return decodeProbe(raw, piggyback);
}

function decodeProbe(raw: Fields, piggyback: Piggyback): SwimMessage | undefined {
  const { kind, seq, target, address } = raw;
  if (!isCount(seq)) return undefined;
  if (kind === "ack" || kind === "nack") return { kind, seq, ...piggyback };
  if (!isWord(target)) return undefined;
  if (kind === "ping") return { kind, seq, target: target as InstanceId, ...piggyback };
  if (kind !== "ping-req" || !isAddress(address)) return undefined;
  return { kind, seq, target: target as InstanceId, address, ...piggyback };
}

function decodeRecord(raw: unknown): MemberRecord | undefined {
  if (!isFields(raw)) return undefined;
  const { name, boot, bornMs, incarnation, status, by, metaVersion } = raw;
  if (!isWord(name) || !isWord(boot) || !isWord(by)) return undefined;
  if (!isCount(bornMs) || !isCount(incarnation) || !isCount(metaVersion)) return undefined;
  const known = STATUSES.find((one) => one === status);
  const meta = decodeMetadata(raw["meta"]);
  if (known === undefined || meta === undefined) return undefined;
  return {
    name: name as NodeName,
    boot: boot as InstanceId,
    bornMs,
    incarnation,
    status: known,
    by: by as InstanceId,
    metaVersion,
    meta,
  };
}

/** Decodes metadata; undefined when a part is missing, mistyped or beyond its bound. */
export function decodeMetadata(raw: unknown): Metadata | undefined {
  if (!isFields(raw)) return undefined;
  const { peer, http, weight, slots, version, draining, leaving } = raw;
  if (!isAddress(peer) || !(http === "" || isAddress(http)) || !isWord(version)) return undefined;
  if (typeof weight !== "number" || !(weight > 0) || !Number.isFinite(weight)) return undefined;
  if (!isCount(slots) || typeof draining !== "boolean" || typeof leaving !== "boolean") {
    return undefined;
  }
  const roles = list(raw["roles"], {
    max: ROLES_MAX,
    decode: (role) => isWord(role) ? role : undefined,
  });
  const range = isFields(raw["protocol"]) ? raw["protocol"] : {};
  const { min, max } = range;
  if (roles === undefined || !isCount(min) || !isCount(max) || min > max) return undefined;
  return { peer, http, roles, weight, slots, version, protocol: { min, max }, draining, leaving };
}

function decodeLoad(raw: unknown): LoadReport | undefined {
  if (!isFields(raw) || !isWord(raw["boot"]) || !isCount(raw["version"])) return undefined;
  const load = raw["load"];
  if (!isFields(load) || !isCount(load["running"]) || !isCount(load["waiting"])) return undefined;
  return {
    boot: raw["boot"] as InstanceId,
    version: raw["version"],
    load: { running: load["running"], waiting: load["waiting"] },
  };
}

/** All items or nothing: when one item is invalid, the rest of the message is not trusted either. */
function list<Item>(
  raw: unknown,
  { max, decode }: { max: number; decode: (raw: unknown) => Item | undefined },
): Item[] | undefined {
  if (!Array.isArray(raw) || raw.length > max) return undefined;
  const items: Item[] = [];
  for (const one of raw) {
    const item = decode(one);
    if (item === undefined) return undefined;
    items.push(item);
  }
  return items;
}

function isFields(raw: unknown): raw is Fields {
  return typeof raw === "object" && raw !== null && !Array.isArray(raw);
}

/** Half of the safe range, so that a number stays safe when it is raised by one. */
function isCount(raw: unknown): raw is number {
  return Number.isSafeInteger(raw) && (raw as number) >= 0 && (raw as number) <= 2 ** 52;
}

function isWord(raw: unknown): raw is string {
  return typeof raw === "string" && raw.length > 0 && raw.length <= NODE_WORD_MAX;
}

function isAddress(raw: unknown): raw is Address {
  return typeof raw === "string" && raw.length <= ADDRESS_CHARS_MAX && /^[^\s]+:\d{1,5}$/.test(raw);
}
