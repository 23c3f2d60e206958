/**
 * Limiter: a kind of actor that enforces the cluster-wide limits of a queue, or of a part of its keys.
 *
 * Intuition: one actor handles all claims to a limit, whichever node owns it, and commits its grants before it answers,
 * so that another node that takes it over knows them. Nodes hold permits as long as their session in the store is live;
 * permits need no renewal (permit_claim.ts).
 *
 * Invariants: limiter.LG1–limiter.LG3, limiter.RW1–limiter.RW4, and limiter.LI1. Claims of one instance are handled in
 * order; one that was overtaken changes nothing. limiter.LI2. An unused key is remembered until the next claim after
 * its span. limiter.LI3. After a clock was far ahead, a rate waits for one span at most.
 * Not here: the use of permits on a node (local/).
 * @module
 */
import type { Behaviour, ReducerContext, Step } from "../../runtime/actor/behaviour.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { LIMITER_KEYS_FAST_MAX } from "../../runtime/limits.ts";
import { decodeLimiter, encodeLimiter, LIMITER_KIND } from "./codec.ts";
import { handleClaim, isOver } from "./permit_claim.ts";
import { limitsOfKey, type RunLimits, sameLimits } from "./limits.ts";
import type { LimiterEffect, LimiterMessage, LimiterReply, PermitGrant } from "./messages.ts";
import { EMPTY_WINDOW } from "./rate_window.ts";
import { inPresent, type LimiterState, type LimitState } from "./state.ts";

const NEW_LIMIT: LimitState = { holders: [], window: EMPTY_WINDOW };

type LimiterStep = Step<LimiterState, LimiterReply, LimiterEffect>;

/** The limiter as a kind of actor. */
export const limiterBehaviour: Behaviour<
  LimiterState,
  LimiterMessage,
  LimiterReply,
  LimiterEffect
> = {
  kind: LIMITER_KIND,
  decode: decodeLimiter,
  encode: encodeLimiter,
  receive: claim,
  sharesCommits: true,
  resident: ({ gates }) =>
    [...gates.values()].some(({ holders }) => holders.some(({ held }) => held > 0)),
};

function claim(
  before: LimiterState,
  message: LimiterMessage,
  context: ReducerContext,
): LimiterStep {
  const { boot, turn, version, lagMs = 0 } = message;
  const { nowMs, isAlive } = context;
  if (turn <= (before.turns.get(boot) ?? 0)) {
    return { state: before, reply: { kind: "overtaken" }, effects: [] };
  }
  const isNewer = version >= before.version;
  const { limits, keys } = isNewer ? message : before;
  const sceneOf = (key: string, own: RunLimits | undefined) => ({
    boot,
    nowMs,
    lagMs,
    limits: own ?? limitsOfKey({ perKey: limits, keys }, key),
    lives: isAlive,
  });
  // Unused keys would stay for ever, because keys come and go (limiter.LI2).
  const gates = new Map<string, LimitState>();
  for (const [key, gate] of before.gates) {
    if (!isOver(gate, sceneOf(key, gate.limits))) gates.set(key, inPresent(gate, nowMs));
  }
  const grants: PermitGrant[] = [];
  const calls = new Map<InstanceId, string[]>();
  for (const one of message.gates) {
    const step = handleClaim(gates.get(one.gate) ?? NEW_LIMIT, one, sceneOf(one.gate, one.limits));
    if (isEmpty(step.state)) gates.delete(one.gate);
    else gates.set(one.gate, one.limits ? { ...step.state, limits: one.limits } : step.state);
    grants.push(step.grant);
    for (const other of step.calls) calls.set(other, [...calls.get(other) ?? [], one.gate]);
  }
  const state: LimiterState = {
    queue: before.queue,
    version: Math.max(before.version, version),
    limits: sameLimits(limits, before.limits) ? before.limits : limits,
    ...(keys && { keys }),
    turns: turnsOf(before, gates, { boot, turn }),
    gates,
  };
  return {
    state,
    reply: {
      kind: "granted",
      gates: grants,
      ...gates.size > LIMITER_KEYS_FAST_MAX && { isCrowded: true },
    },
    effects: calls.size === 0 ? [] : [{
      kind: "call",
      queue: state.queue,
      calls: [...calls].map(([boot, gates]) => ({ boot, gates })),
    }],
  };
}

function isEmpty({ holders, window }: LimitState): boolean {
  return holders.length === 0 && window.starts.length === 0;
}

/** The turns of instances that hold something, and of this one. */
function turnsOf(
  before: LimiterState,
  gates: ReadonlyMap<string, LimitState>,
  { boot, turn }: { readonly boot: InstanceId; readonly turn: number },
): ReadonlyMap<InstanceId, number> {
  if (before.turns.size === 0) return new Map([[boot, turn]]);
  const known = new Set([...gates.values()].flatMap(({ holders }) => holders.map((h) => h.boot)));
  return new Map([
    ...[...before.turns].filter(([other]) => other !== boot && known.has(other)),
    [boot, turn],
  ]);
}
