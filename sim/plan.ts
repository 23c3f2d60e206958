/**
 * Plan: all actions and faults of one run, drawn from its seed beforehand.
 *
 * Intuition: a run has a character (calm, crowded, stormy, …) that sets the amount of each kind of action; the rest is
 * random. The plan does not depend on the events of the run, so that a run with a fix, or with a mutation, has the same
 * conditions.
 *
 * Invariant: sim.P1. The same seed, the same plan.
 * @module
 */
import { RETENTION_DEFAULT, RETRY_DEFAULT } from "../actors/job/spec.ts";
import { HANDLERS, UNWANTED_ERROR } from "./node/scripts.ts";
import { flowPlanOf, type PlannedFlow } from "./plans/flows.ts";
import { changePlanOf } from "./plans/changes.ts";
import { deadlinePlanOf } from "./plans/deadlines.ts";
import type { PlannedSender } from "./plans/items.ts";
import { keyPlanOf, type PlannedKeyed } from "./plans/keys.ts";
import { limitPlanOf, type PlannedLimits } from "./plans/limits.ts";
import type { PlannedAction } from "./plans/planned_action.ts";
import type { PlannedJob } from "./plans/planned_job.ts";
import { windingDownPlanOf } from "./plans/winding_down.ts";
import { workflowPlanOf } from "./plans/workflows.ts";
import { orderedPlanOf, type PlannedProducer } from "./plans/ordered_keys.ts";
import { ownerPlanOf } from "./plans/owners.ts";
import { submissionPlanOf } from "./plans/submissions.ts";
import { type PlannedSchedule, schedulePlanOf } from "./plans/schedules.ts";
import { Random } from "./world/random.ts";
import type { WindowBounds } from "../runtime/wakeups/window_events.ts";

/** The character of a run. */
export type Character = "calm" | "crowded" | "stormy" | "crashing" | "jumping";

export interface Plan {
  readonly seed: number;
  readonly character: Character;
  /** Number of nodes on the store. */
  readonly machines: number;
  /** The greatest difference between their wall clocks, ms. */
  readonly clocksApartMs: number;
  /** Share of the messages between nodes that are lost. */
  readonly lossShare: number;
  readonly shards: number;
  /** Slots of each node. */
  readonly slots: number;
  /** How many wake-ups the node may hold in memory: often too few, so that it must read more. */
  readonly window: WindowBounds | undefined;
  readonly permitGatesMax?: number;
  /** A store without faults answers within this time, ms, each way. */
  readonly latencyMsMax: number;
  /** When all faults end, ms. */
  readonly healAtMs: number;
  readonly jobs: readonly PlannedJob[];
  readonly schedules: readonly PlannedSchedule[];
  readonly flows: readonly PlannedFlow[];
  /** Submissions that share keys. */
  readonly keyed: readonly PlannedKeyed[];
  /** Who submits the jobs of ordered keys. */
  readonly producers: readonly PlannedProducer[];
  /** Who submits items for lists. Only `collectPlanOf` draws them. */
  readonly senders: readonly PlannedSender[];
  /** Cluster-wide limits. */
  readonly limits: readonly PlannedLimits[];
  readonly actions: readonly PlannedAction[];
  /** The number of the boundary at which each instance dies; those beyond the list don't. */
  readonly deaths: readonly number[];
  /** Share of a crashed process's attempts whose outcome is still reported, later. */
  readonly ghostShare: number;
}

const QUEUES = ["default", "mail", "bulk"] as const;

/** The amounts of a character. */
interface CharacterProfile {
  readonly jobs: readonly [number, number];
  readonly slots: readonly [number, number];
  readonly lengthMs: readonly [number, number];
  readonly commands: number;
  readonly limits: number;
  readonly crashes: number;
  readonly deaths: number;
  readonly leaves: number;
  readonly pauses: number;
  readonly jumps: number;
  readonly faultChanges: number;
}

const QUIET = { crashes: 0, deaths: 0, leaves: 0, pauses: 0, jumps: 0, faultChanges: 0 } as const;
const CHARACTER_PROFILES: Readonly<Record<Character, CharacterProfile>> = {
  calm: {
    ...QUIET,
    jobs: [20, 60],
    slots: [400, 400],
    lengthMs: [8_000, 20_000],
    commands: 8,
    limits: 0,
  },
  crowded: {
    ...QUIET,
    jobs: [60, 160],
    slots: [2, 6],
    lengthMs: [10_000, 20_000],
    commands: 15,
    limits: 6,
  },
  stormy: {
    ...QUIET,
    jobs: [20, 80],
    slots: [2, 12],
    lengthMs: [12_000, 30_000],
    commands: 25,
    limits: 3,
    deaths: 1,
    pauses: 1,
    faultChanges: 8,
  },
  crashing: {
    ...QUIET,
    jobs: [20, 80],
    slots: [2, 12],
    lengthMs: [12_000, 30_000],
    commands: 20,
    limits: 2,
    crashes: 3,
    deaths: 4,
    leaves: 2,
    faultChanges: 2,
  },
  jumping: {
    ...QUIET,
    jobs: [20, 60],
    slots: [2, 12],
    lengthMs: [12_000, 30_000],
    commands: 10,
    limits: 2,
    crashes: 1,
    pauses: 3,
    jumps: 6,
    faultChanges: 2,
  },
};
const CHARACTERS: readonly Character[] = [
  "calm",
  "crowded",
  "stormy",
  "stormy",
  "crashing",
  "crashing",
  "jumping",
];

/** The plan of `seed` (sim.P1). */
export function planOf(seed: number): Plan {
  const random = new Random(seed).fork("plan");
  const character = random.pick(CHARACTERS);
  const profile = CHARACTER_PROFILES[character];
  const healAtMs = random.int(...profile.lengthMs);
  const jobs = jobsOf(random.fork("jobs"), { profile, healAtMs, character });
  const recurring = schedulePlanOf(random.fork("schedules"), {
    healAtMs,
    faults: profile.crashes > 0,
  });
  const graphs = flowPlanOf(random.fork("flows"), { healAtMs });
  const limited = limitPlanOf(random.fork("limits"), { healAtMs });
  const changed = changePlanOf(random.fork("changes"), { healAtMs, jobs });
  const late = deadlinePlanOf(random.fork("deadlines"), { healAtMs });
  const submitting = submissionPlanOf(random.fork("submissions"), { healAtMs });
  const owned = ownerPlanOf(random.fork("owners"), { jobs, flows: graphs.flows });
  const ordered = orderedPlanOf(random.fork("ordered"), { healAtMs });
  const leaving = windingDownPlanOf(random.fork("winding down"), { healAtMs });
  const waiting = workflowPlanOf(random.fork("workflows"), { healAtMs });
  const actions = random.fork("deeds");
  return {
    seed,
    character,
    machines: 1,
    clocksApartMs: 0,
    lossShare: 0,
    shards: random.int(2, 8),
    slots: random.int(...profile.slots),
    window: windowOf(random.fork("window")),
    latencyMsMax: random.int(0, 3),
    // Leaves time for schedules to catch up after a long outage.
    healAtMs: healAtMs + recurring.outageMs,
    jobs: [jobs, limited.jobs, late, changed.jobs, submitting, owned.jobs, waiting.jobs].flat(),
    schedules: recurring.schedules,
    flows: graphs.flows,
    keyed: [...keyPlanOf(random.fork("keys"), { healAtMs }), ...leaving.keyed],
    producers: [...ordered.producers, ...leaving.producers],
    senders: [],
    limits: limited.limits,
    actions: [
      ...recurring.actions,
      ...graphs.actions,
      ...changed.actions,
      ...owned.actions,
      ...ordered.actions,
      ...waiting.actions,
      ...leaving.actions,
      ...commandsOf(actions, { profile, jobs }),
      ...limitsOf(actions, { profile, healAtMs }),
      ...faultsOf(actions, { profile, healAtMs }),
    ],
    deaths: Array.from(
      { length: profile.deaths },
      () => actions.int(1, actions.chance(0.5) ? 60 : 900),
    ),
    ghostShare: random.pick([0, 0.3, 0.8]),
  };
}

function windowOf(random: Random): WindowBounds | undefined {
  if (random.chance(0.4)) return undefined;
  const laneReadyMax = random.int(2, 8);
  const futureMax = laneReadyMax * random.int(2, 6);
  const keyed = { lanesMax: laneReadyMax, parkedMax: 64, pageMax: laneReadyMax };
  return { laneReadyMax, futureMax, queueReadyMax: 2 * laneReadyMax, ...keyed };
}

function jobsOf(
  random: Random,
  { profile, healAtMs, character }: {
    profile: CharacterProfile;
    healAtMs: number;
    character: Character;
  },
): PlannedJob[] {
  const count = random.int(...profile.jobs);
  const instants = Array.from({ length: 3 }, () => random.int(0, healAtMs * 0.6));
  return Array.from({ length: count }, (_, at): PlannedJob => {
    // Some come in bursts, and some of these are due at the same time.
    const burst = random.chance(0.4);
    const atMs = burst ? random.pick(instants) : random.int(0, healAtMs * 0.8);
    const dueAtMs = burst && random.chance(0.5) ? Math.max(atMs, ...instants) + 700 : null;
    return {
      id: random.chance(0.2) ? `flow-${random.int(1, 3)}/j${at}` : `j${at}`,
      atMs,
      delayMs: dueAtMs !== null ? dueAtMs - atMs : delayOf(random),
      ...manner(random, character),
      queue: random.pick(QUEUES),
      priority: random.chance(0.5) ? 0 : random.int(0, 9),
      retention: random.chance(0.1)
        ? { completedMs: random.int(10_000, 20_000), failedMs: 15_000 }
        : RETENTION_DEFAULT,
      repeatsAtMs: random.chance(0.3)
        ? [atMs + random.int(1, 40), atMs + random.int(100, 4_000)]
        : [],
    };
  });
}

function delayOf(random: Random): number {
  const kind = random.next();
  if (kind < 0.4) return 0;
  if (kind < 0.9) return random.int(1, 6_000);
  return kind < 0.95 ? random.int(1, 60) : random.int(20, 200) * 3_600_000;
}

function manner(random: Random, character: Character) {
  const name = random.pick(HANDLERS);
  const attempts = random.int(1, 5);
  return {
    name: character === "crowded" && random.chance(0.5) ? "work" : name,
    retry: {
      ...RETRY_DEFAULT,
      attempts,
      backoff: random.pick(["exponential", "fixed"] as const),
      baseMs: random.int(0, 800),
      factor: random.pick([1, 2, 3]),
      maxMs: 4_000,
      jitter: random.pick([0, 0.2, 1]),
      notOn: random.chance(0.5) ? [UNWANTED_ERROR] : [],
    },
    timeoutMs: random.chance(0.3) ? random.int(50, 3_000) : null,
    atMostOnce: random.chance(0.2),
  };
}

function commandsOf(
  random: Random,
  { profile, jobs }: { profile: CharacterProfile; jobs: readonly PlannedJob[] },
): PlannedAction[] {
  return Array.from({ length: profile.commands }, (): PlannedAction => {
    const { id, atMs, delayMs } = random.pick(jobs);
    // Near its submission, near its due time, or at any time: most races are at these edges.
    const near = random.pick([
      atMs + 2,
      atMs + Math.min(delayMs, 10_000),
      atMs + random.int(0, 9_000),
    ]);
    if (random.chance(0.25)) {
      const atMs = Math.max(0, near + random.int(-20, 20));
      return { kind: "interfere", atMs, id, thinkMs: random.int(0, 12) };
    }
    const command = random.pick(["cancel", "cancel", "cancel", "retry", "run-now"] as const);
    return { kind: "command", atMs: Math.max(0, near + random.int(-60, 60)), id, command };
  });
}

function limitsOf(
  random: Random,
  { profile, healAtMs }: { profile: CharacterProfile; healAtMs: number },
): PlannedAction[] {
  return Array.from({ length: profile.limits }, (): PlannedAction => ({
    kind: "limit",
    atMs: random.int(0, healAtMs),
    queue: random.pick(QUEUES),
    paused: random.chance(0.5),
    concurrency: random.chance(0.5) ? random.int(1, 3) : null,
  }));
}

function faultsOf(
  random: Random,
  { profile, healAtMs }: { profile: CharacterProfile; healAtMs: number },
): PlannedAction[] {
  const times = <D extends PlannedAction>(count: number, action: () => D): D[] =>
    Array.from({ length: count }, action);
  const atMs = () => random.int(0, healAtMs);
  const downMs = () => random.int(20, 4_000);
  return [
    { kind: "newcomer", atMs: atMs() },
    ...times(profile.crashes, () => ({ kind: "crash", atMs: atMs(), downMs: downMs() }) as const),
    ...times(profile.leaves, () => ({ kind: "leave", atMs: atMs(), downMs: downMs() }) as const),
    ...times(
      profile.pauses,
      () => ({ kind: "pause", atMs: atMs(), forMs: random.int(50, 6_000) }) as const,
    ),
    ...times(profile.jumps, () =>
      ({
        kind: "jump",
        atMs: atMs(),
        clock: random.pick(["node", "node", "store"] as const),
        byMs: random.pick([-1, 1]) * random.pick([5, 200, 3_000, 20_000]),
      }) as const),
    ...times(profile.faultChanges, () =>
      ({
        kind: "weather",
        atMs: atMs(),
        forMs: random.int(20, 5_000),
        profile: random.pick(["slow", "flaky", "flaky", "flaky", "outage", "full"] as const),
      }) as const),
  ];
}

/** When the handler that is missing at first is loaded, ms. */
export function newcomerLoadedAtMs({ actions, healAtMs }: Plan): number {
  return Math.min(
    healAtMs,
    ...actions.filter(({ kind }) => kind === "newcomer").map(({ atMs }) => atMs),
  );
}
