/**
 * Roster: which processes on a store take part, as a pure function of their sessions. All nodes read the same sessions,
 * so they agree. [Why](../../design/roster.md).
 *
 * Intuition: the processes line up, members first, and among them those with the fewest broken links. Each is let in
 * if it reaches all who are in already.
 *
 * Invariants:
 *   roster.R1. All who take part reach each other, and of any living members at least one takes part.
 *   roster.R2. A newcomer displaces no member, except as {@link mayTakeId} and {@link givesWay} say.
 *   roster.R3. A node that couldn't join stays out for a while after the members have gone.
 *   roster.R4. A node with a wrong clock takes no part while a member has a right one.
 *   roster.R5. A slow node is excluded as `slow` only while sound members have all its roles, and nothing else keeps it
 *     out. It keeps its session (roster.P4), so its links and its clock are judged like a member's.
 * Cost: O(processes²).
 * @module
 */
import type { InstanceId } from "../ids.ts";
import { CLOCK_SKEW_MS_MAX, REFUSAL_KEPT_MS, SESSION_TTL_MS } from "../limits.ts";
import { keysFit, type ListedNode, type Refusal } from "./session_notes.ts";

/** Why a process takes no part. `joining` passes by itself: an answer is still awaited. */
export interface Exclusion {
  readonly reason:
    | "joining"
    | "unreachable"
    | "key"
    | "clock"
    | "replaced"
    | "members-away"
    | "store"
    | "slow";
  /** The nodes that it loses to. */
  readonly by: readonly ListedNode[];
}

export interface Listing {
  /** One for each living process. */
  readonly living: readonly ListedNode[];
  /** Members whose sessions have lapsed: they are dead, or only paused. */
  readonly lapsed: readonly ListedNode[];
  readonly storeNowMs: number;
}

export interface Roster {
  /** Those who take part. */
  readonly members: readonly ListedNode[];
  /** A node on standby that is not among these is about to join. */
  readonly excluded: ReadonlyMap<InstanceId, Exclusion>;
}

export const NO_STORE: Exclusion = { reason: "store", by: [] };

/** How long the key and the clock of a member that has gone still keep others out, ms: it may be restarting. */
const STILL_COUNTS_MS = 20_000;

/** Of two equal sides, one with such delays gives way, ms. */
const SLUGGISH_MS = 25;

export function rosterOf(listing: Listing): Roster {
  const { living } = listing;
  const excluded = new Map<InstanceId, Exclusion>();
  const passes = (one: ListedNode, exclusion: Exclusion | undefined) => {
    if (exclusion !== undefined) excluded.set(one.boot, exclusion);
    return exclusion === undefined;
  };
  const present = living.filter((one) => passes(one, replacement(one, listing)));
  const contenders = present.filter((one) =>
    passes(one, one.notes?.hasNoStore ? NO_STORE : undefined)
  );
  const linked: ListedNode[] = [];
  for (const one of lineUp(contenders)) {
    if (passes(one, absence(one, linked, listing) ?? conflict(one, linked))) linked.push(one);
  }
  const witnesses = linked.filter((one) => !one.isStandby && hasRightClock(one));
  const admitted = linked.filter((one) =>
    passes(one, because("clock", one.notes?.hasWrongClock ? witnesses : []))
  );
  const members = admitted.filter((one) => passes(one, slowness(one, admitted)) && !one.isStandby);
  return { members, excluded };
}

/** Tells whether a node with this exclusion must do without a session of its own. A slow one needn't (roster.P4). */
export function keepsOut(exclusion: Exclusion | undefined): boolean {
  return exclusion !== undefined && exclusion.reason !== "slow";
}

/** Half of the bound, so that two clocks which nearly agree never count as one right and one wrong. */
export function hasRightClock({ notes }: ListedNode): boolean {
  return notes !== undefined && !notes.hasWrongClock &&
    Math.abs(notes.skewMs) <= CLOCK_SKEW_MS_MAX / 2;
}

/** Tells whether it is a sound member, or a former one that would return if the members went. */
export function canTakeOver({ notes, isStandby }: ListedNode): boolean {
  if (notes?.admittedMs === undefined || notes.slow || notes.hasNoStore || notes.isDraining) {
    return false;
  }
  return !isStandby || !notes.hasWrongClock && notes.refusal === undefined;
}

/** (roster.R5) */
function slowness({ notes }: ListedNode, admitted: readonly ListedNode[]): Exclusion | undefined {
  if (!notes?.slow) return undefined;
  const heirs = admitted.filter((one) => !one.isStandby && canTakeOver(one));
  return because(
    "slow",
    notes.roles.every((role) => heirs.some((one) => has(one, role))) ? heirs : [],
  );
}

function because(reason: Exclusion["reason"], by: readonly ListedNode[]): Exclusion | undefined {
  return by.length === 0 ? undefined : { reason, by };
}

/** Another process has taken its place. One that may only have paused gets as long again to come back. */
function replacement(one: ListedNode, listing: Listing): Exclusion | undefined {
  const { living } = listing;
  if (!one.isStandby) {
    return because("replaced", living.filter((other) => givesWay(one, other, living)));
  }
  if (one.notes?.admittedMs === undefined) return undefined;
  const holders = [...living, ...lapsedWithin(SESSION_TTL_MS, listing)];
  return because(
    "replaced",
    holders.filter((other) => !other.isStandby && other.node === one.node),
  );
}

/**
 * Two kinds of members give way to a newcomer that can't reach them: a lone one without a key to one with a key, and
 * one that came in while the members were away to any node with their key.
 */
function givesWay(member: ListedNode, other: ListedNode, living: readonly ListedNode[]): boolean {
  if (!other.notes?.unreachable.includes(member.boot) || other.notes.refusal) return false;
  const { key, lone = other.node } = member.notes?.refusal ?? {};
  if (key === other.key && lone === other.node) return true;
  return member.key === "" && member.peer !== "" && other.key !== "" &&
    living.every((one) => one === member || one.isStandby || one.key !== "");
}

/** A restarted node doesn't wait for its earlier session to lapse, and a deploy may overlap. */
function mayTakeId(newcomer: ListedNode, holder: ListedNode): boolean {
  return newcomer.node === holder.node && newcomer.notes?.refusal === undefined &&
    (holder.key === "" || keysFit(newcomer, holder));
}

/** (roster.R3) */
function absence(
  one: ListedNode,
  linked: readonly ListedNode[],
  listing: Listing,
): Exclusion | undefined {
  const { admittedMs, refusal, hasWrongClock, overruledMs = -Infinity } = one.notes ?? {};
  if (!one.isStandby || linked.some(({ isStandby }) => !isStandby)) return undefined;
  if (hasWrongClock && listing.storeNowMs < overruledMs + STILL_COUNTS_MS) {
    return { reason: "clock", by: [] };
  }
  if (admittedMs !== undefined) return undefined;
  if (refusal && listing.storeNowMs < refusal.seenMs + waitAfter(refusal, one, listing)) {
    return { reason: "members-away", by: [] };
  }
  const recent = lapsedWithin(STILL_COUNTS_MS, listing);
  if (recent.some((other) => keysFit(one, other))) return undefined;
  return because("members-away", recent.filter(({ key }) => key !== ""));
}

/** A deploy may start the new nodes where they can't reach the old ones, and its jobs stand still for this long, ms. */
function waitAfter({ key, lone }: Refusal, one: ListedNode, listing: Listing): number {
  if (lone !== undefined) return 0;
  const mayBePaused = lapsedWithin(REFUSAL_KEPT_MS, listing).length > 0;
  return key === one.key && !mayBePaused ? STILL_COUNTS_MS : REFUSAL_KEPT_MS;
}

/** A member loses its place to a link that stays broken; a newcomer needs an answer from everybody (roster.R1). */
function conflict(one: ListedNode, linked: readonly ListedNode[]): Exclusion | undefined {
  const others = linked.filter((other) => !mayTakeId(one, other));
  const cut = others.filter((other) => eitherLists("unreachable", one, other));
  const isForKey = cut.some((other) => !keysFit(one, other));
  return because(isForKey ? "key" : "unreachable", cut) ??
    because("joining", others.filter((other) => one.isStandby && isInDoubt(one, other))) ??
    because("replaced", others.filter(({ node }) => node === one.node));
}

/** Of two nodes that can't work together, the earlier one stays. */
export function lineUp(nodes: readonly ListedNode[]): ListedNode[] {
  // A node without notes can be compared with no other.
  const troubleOf = nodes.every(({ notes }) => notes?.delays) ? signsOfTrouble : () => 0;
  const tiers = Map.groupBy(nodes, tierOf);
  return [...tiers].sort(([one], [other]) => one - other).flatMap(([, tier]) => {
    // Silent links count too, so the order is final before the first of them has lasted long enough to exclude a node.
    const line = tier.map((one) => ({
      one,
      slow: one.notes?.slow ? 1 : 0,
      broken: tier.filter((other) => isInDoubt(one, other)).length,
      worth: 2 * +has(one, "worker") + +has(one, "gateway"),
      trouble: troubleOf(one, tier),
      sinceMs: one.notes?.admittedMs ?? Number.MAX_SAFE_INTEGER,
    })).sort((a, b) =>
      a.slow - b.slow || a.broken - b.broken || b.worth - a.worth || a.trouble - b.trouble ||
      a.sinceMs - b.sinceMs ||
      (a.one.boot < b.one.boot ? -1 : 1)
    ).map(({ one }) => one);
    // The first one's side stays, with a node of each role if it has one.
    const side = line.filter((one) => !isInDoubt(one, line[0]!));
    const needed = ["worker", "gateway"].flatMap((role) =>
      side.find((one) => has(one, role)) ?? []
    );
    return [...new Set([line[0]!, ...needed, ...line])];
  });
}

/** Slow links weigh most. Workers that don't call a node may be unable to. */
function signsOfTrouble({ notes }: ListedNode, nodes: readonly ListedNode[]): number {
  const slowLinks = nodes.filter(({ boot }) => notes?.delays?.links[boot]).length;
  const { store, pauses } = notes!.delays!;
  const isSluggish = Math.max(store.usualMs, store.worstMs / 4, pauses.usualMs) >= SLUGGISH_MS;
  return 8 * Math.max(1, slowLinks) + (isSluggish ? 3 : 0) +
    { calling: 0, none: 2, slow: 3, silent: 4 }[notes?.workers ?? "none"];
}

const TIERS = { member: 0, formerMember: 1, lastResort: 2, newcomer: 3, refused: 4 } as const;

function tierOf({ notes, isStandby }: ListedNode): number {
  if (notes === undefined) return TIERS.lastResort;
  if (!isStandby) return notes.isDraining ? TIERS.lastResort : TIERS.member;
  if (notes.isDraining || notes.refusal) return TIERS.refused;
  return notes.admittedMs === undefined ? TIERS.newcomer : TIERS.formerMember;
}

function has({ notes }: ListedNode, role: string): boolean {
  return notes?.roles.includes(role) ?? true;
}

export function isInDoubt(one: ListedNode, other: ListedNode): boolean {
  return eitherLists("silent", one, other) || eitherLists("unreachable", one, other);
}

function eitherLists(list: "silent" | "unreachable", one: ListedNode, other: ListedNode): boolean {
  return one.notes?.[list].includes(other.boot) === true ||
    other.notes?.[list].includes(one.boot) === true;
}

function lapsedWithin(ms: number, { lapsed, storeNowMs }: Listing): ListedNode[] {
  return lapsed.filter(({ leaseUntilMs }) => leaseUntilMs + ms > storeNowMs);
}
