/**
 * PermitClaim: the holders of a limit's permits, and the answer to a claim.
 *
 * Intuition: a node reports the permits that it has and wants. It gets free ones, up to its fair share of what all
 * want; a node with more than its share is called to return some as its attempts end. Permits are kept as long as they
 * are used, so that thousands of short jobs need few claims.
 *
 * Invariants: limiter.LG1. Held permits never exceed the concurrency, except for those that nodes report: a running
 * attempt is counted even if the limiter did not know of it, and its permit is not reused. limiter.LG2. A node's
 * permits are never given to another before that node reported that it keeps fewer, or has ended: its session lapsed,
 * and it has sent nothing for a while. limiter.LG3. A request counts until its node changes it, or sends nothing for
 * `WANT_KEPT_MS`. limiter.LG4. When starts are returned, the nodes that have lately claimed some are called.
 * limiter.LG5. While one node wants more permits than it has, those that have enough are told so.
 * @module
 */
import type { InstanceId } from "../../runtime/ids.ts";
import {
  HOLDER_QUIET_MS,
  HOLDER_SILENT_MS,
  RATE_AHEAD_MS,
  RATE_PORTION_MS,
  WANT_KEPT_MS,
} from "../../runtime/limits.ts";
import { withLag } from "./lag.ts";
import type { Rate, RunLimits } from "./limits.ts";
import type { PermitClaim, PermitGrant } from "./messages.ts";
import { giveBackStarts, grantStarts, type RateGrant, type RateWindow } from "./rate_window.ts";
import { sharesOf } from "./shares.ts";
import type { LimitState, PermitHolder } from "./state.ts";

/** The context of a claim. */
export interface ClaimContext {
  readonly boot: InstanceId;
  readonly nowMs: number;
  readonly lagMs: number;
  readonly limits: RunLimits;
  readonly lives: (boot: InstanceId) => boolean;
}

/** The result of a claim. */
export interface ClaimResult {
  readonly state: LimitState;
  readonly grant: PermitGrant;
  /** Instances that should claim again. */
  readonly calls: readonly InstanceId[];
}

/** Handles one node's claim for one limit (limiter.LG1–limiter.LG3). */
export function handleClaim(
  state: LimitState,
  claim: PermitClaim,
  scene: ClaimContext,
): ClaimResult {
  const others = state.holders.filter((holder) =>
    holder.boot !== scene.boot && !isGone(holder, scene)
  );
  const before = state.holders.find(({ boot }) => boot === scene.boot);
  const permits = permitsOf(others, { claim, before, scene });
  const starts = startsOf(state.window, { claim, others, scene });
  const holder: PermitHolder = {
    boot: scene.boot,
    held: permits.held,
    want: claim.want,
    servedMs: permits.held > claim.keep ? scene.nowMs : before?.servedMs ?? 0,
    askedMs: claim.starts > 0 ? scene.nowMs : before?.askedMs ?? 0,
    heardMs: scene.nowMs,
  };
  const keeps = holder.held > 0 || holder.want > 0 || isRival(holder, scene);
  // They would wait for the next start that they were told of (limiter.LG4).
  const throttled = claim.unused.length > 0 ? others.filter((one) => isRival(one, scene)) : [];
  return {
    state: {
      holders: keeps ? [...others, holder] : others,
      window: starts?.window ?? state.window,
    },
    grant: {
      gate: claim.gate,
      held: permits.held,
      share: permits.share,
      starts: (starts?.starts ?? []).map(([atMs, count]) => ({
        inMs: atMs - scene.nowMs,
        atMs,
        count,
      })),
      nextInMs: starts === null ? null : Math.max(0, starts.nextMs - scene.nowMs),
      ...(scene.lagMs > 0 && { lagMs: scene.lagMs }),
    },
    calls: [...new Set([...permits.calls, ...throttled.map(({ boot }) => boot)])],
  };
}

/**
 * Tells whether a limit can be dropped: its holders have ended, requests of others no longer count, and no start is
 * within its span.
 */
export function isOver(
  { holders, window }: LimitState,
  { limits: { rate }, ...scene }: Omit<ClaimContext, "boot">,
): boolean {
  const { nowMs, lagMs } = scene;
  const isIdle = ({ held, heardMs }: PermitHolder) =>
    held === 0 && Math.abs(nowMs - heardMs) > WANT_KEPT_MS + lagMs;
  if (!holders.every((holder) => isIdle(holder) || isGone(holder, scene))) return false;
  return rate === null ||
    window.starts.every(([atMs]) => atMs <= nowMs - withLag(rate, lagMs).perMs);
}

/**
 * Its session has lapsed, and it has sent nothing lately: one that has just begun is not seen to live yet
 * (limiter.LG2).
 */
function isGone(
  { boot, heardMs }: PermitHolder,
  { nowMs, lagMs, lives: isAlive }: Pick<ClaimContext, "nowMs" | "lagMs" | "lives">,
): boolean {
  return !isAlive(boot) && Math.abs(nowMs - heardMs) > HOLDER_QUIET_MS + lagMs;
}

/** It has lately claimed starts. */
function isRival({ askedMs }: PermitHolder, { nowMs, lagMs }: ClaimContext): boolean {
  return askedMs > 0 && nowMs - askedMs <= WANT_KEPT_MS + lagMs;
}

function wantOf({ held, want, heardMs }: PermitHolder, { nowMs, lagMs }: ClaimContext): number {
  return nowMs - heardMs > WANT_KEPT_MS + lagMs ? held : Math.max(held, want); // (limiter.LG3)
}

function permitsOf(
  others: readonly PermitHolder[],
  { claim, before, scene }: {
    readonly claim: PermitClaim;
    readonly before: PermitHolder | undefined;
    readonly scene: ClaimContext;
  },
): { readonly held: number; readonly share: number | null; readonly calls: readonly InstanceId[] } {
  const { nowMs, lagMs, limits } = scene;
  const limit = limits.concurrency;
  if (limit === null) return { held: claim.keep, share: null, calls: [] };
  const all = [...others, { boot: scene.boot, servedMs: before?.servedMs ?? 0 }]
    .sort((one, other) => one.boot < other.boot ? -1 : 1);
  const shares = sharesOf(
    all.map((one) => ({
      want: Math.min(limit, "held" in one ? wantOf(one, scene) : Math.max(claim.keep, claim.want)),
      servedMs: one.servedMs,
      holdsNone: ("held" in one ? one.held : claim.keep) === 0,
    })),
    { limit, nowMs, lagMs },
  );
  const shareOf = (boot: InstanceId) => shares[all.findIndex((one) => one.boot === boot)]!;
  const share = shareOf(scene.boot);
  const taken = others.reduce((sum, { held }) => sum + held, 0);
  const free = Math.max(0, limit - taken - claim.keep);
  const held = claim.keep + Math.min(free, Math.max(0, share - claim.keep));
  const left = free - (held - claim.keep);
  const isShort = (other: PermitHolder) => other.held < shareOf(other.boot);
  const othersShort = others.some(isShort);
  const someoneShort = othersShort || held < share;
  // On a slow store a holder's turn is long, so it is told that others wait, and returns sooner what it doesn't use.
  const beginsToWait = lagMs > 0 && held === 0 && claim.want > 0 && !before?.want;
  const othersWait = lagMs > 0 && others.some((one) => one.held === 0 && wantOf(one, scene) > 0);
  // Jobs that began before their tenant had a limit leave less for the others (limiter.LG1).
  const isExcess = claim.limits !== undefined && claim.keep > (before?.held ?? 0) &&
    taken + claim.keep > limit;
  // A node that wants no more keeps unused permits for seconds, unless it knows that others do (limiter.LG5).
  const lacksSome = (one: PermitHolder) => wantOf(one, scene) > one.held;
  const beginsToLack = claim.want > held && !(before && lacksSome(before));
  const hasEnough = held > 0 && claim.want <= held && others.some(lacksSome);
  const calls = others.filter((other) =>
    (beginsToLack && other.held > 0 && !lacksSome(other)) ||
    ((beginsToWait || isExcess) && other.held > 0) ||
    (left > 0 && isShort(other)) ||
    (someoneShort && other.held > shareOf(other.boot)) ||
    (someoneShort && nowMs - other.heardMs > HOLDER_SILENT_MS)
  );
  // Permits beyond the limit are not reused, because others got them meanwhile (limiter.LG1).
  const most = taken + claim.keep > limit ? Math.max(0, limit - taken) : Infinity;
  const bound = othersShort || othersWait || hasEnough ? Math.min(share, most) : most;
  return {
    held,
    share: bound === Infinity ? null : bound,
    calls: calls.map(({ boot }) => boot),
  };
}

/** A part of the next starts, so that all claiming nodes get some. */
function startsOf(
  window: RateWindow,
  { claim, others, scene }: {
    readonly claim: PermitClaim;
    readonly others: readonly PermitHolder[];
    readonly scene: ClaimContext;
  },
): RateGrant | null {
  const { limits, nowMs, lagMs } = scene;
  if (limits.rate === null) return null;
  const rate = withLag(limits.rate, lagMs);
  const back = giveBackStarts(window, rate, claim.unused);
  const rivals = others.filter((one) => isRival(one, scene)).length;
  const count = Math.min(claim.starts, portionOf(rate, { nodes: rivals + 1, lagMs }));
  const untilMs = nowMs + (claim.aheadMs ?? RATE_AHEAD_MS) + lagMs;
  return grantStarts(back, rate, { nowMs, untilMs, count });
}

function portionOf(
  { limit, perMs }: Rate,
  { nodes, lagMs }: { nodes: number; lagMs: number },
): number {
  return Math.max(1, Math.ceil(limit * (RATE_PORTION_MS + lagMs) / perMs / nodes));
}
