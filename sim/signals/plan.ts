/**
 * Signal plan: the keys, their handlers' programs, their senders, and the faults of one seed.
 * @module
 */
import { BEGIN_MS, drawFaults, times, type WorldPlan } from "../streams/plan.ts";
import { Random } from "../world/random.ts";

/** The name of the wait that a program with `leavesWait` begins. */
export const NEVER_AWAITED = "never awaited";

/** The payload of a job: a loop that takes the signals of one name. */
export interface Program {
  /** By default `add`. */
  readonly signal?: PlannedSender["signal"];
  /** What ends a wait without a signal after `idleMs`: its time-out, or a sleep or step that it races. */
  readonly idleBy: "timeout" | "sleep" | "step";
  readonly idleMs: number;
  /** Its waits have keys, and `keylessSignals`. */
  readonly hasKeys: boolean;
  /** It ends after so many signals, idle or not; with 0 it reads none. */
  readonly signalsMax: number;
  /** It then first continues as new, so many times. */
  readonly continuations: number;
  /** How long the step for each signal takes, and the last step; 0: there is none. */
  readonly stepMs: number;
  readonly lastStepMs: number;
  /** From its start on, it has a wait that it never awaits. */
  readonly leavesWait: boolean;
  /** The share of its steps that throw. */
  readonly failShare: number;
}

/** What a sender sends in one request, after a pause. */
export interface Sending {
  readonly pauseMs: number;
  readonly count: number;
  readonly route: "job" | "batch" | "serial batch";
  /** It sends the request once more, so long after the answer. */
  readonly repeatsAfterMs: number | undefined;
}

export interface PlannedSender {
  /** No handler waits for a `stray` signal until all else is over. */
  readonly signal: "add" | "stray";
  readonly sendings: readonly Sending[];
}

export const ACTIONS = [
  "cancel",
  "retry",
  "retry from start",
  "purge",
  "signal by id",
  "keep",
  "delay",
  "replace",
  "queue-one",
  "window",
  "pause",
] as const;

export interface PlannedKey {
  readonly key: string;
  readonly atMs: number;
  readonly isRemote: boolean;
  readonly program: Program;
  /** Of its jobs, as in a request. */
  readonly options: object;
  readonly senders: readonly PlannedSender[];
  /** Each is a command on one of its jobs, or a submission without a signal. */
  readonly actions: readonly { readonly atMs: number; readonly action: typeof ACTIONS[number] }[];
}

/** What the handler of the nodes declares for its jobs, ms. A submission with a signal can't have these. */
export interface Deadlines {
  readonly sla?: { readonly cancelAfter: number };
  readonly expires?: number;
}

export interface SignalPlan extends WorldPlan {
  readonly deadlines: Deadlines;
  readonly keys: readonly PlannedKey[];
}

export function signalPlanOf(seed: number): SignalPlan {
  const random = new Random(seed).fork("signals");
  const keys = times(random.int(1, 3), (at) => drawKey(`key-${at}`, random));
  const faults = drawFaults(random, keys.flatMap(({ atMs }) => [atMs, atMs + 1_500]));
  const loss = random.pick([0, 0.05, 0.2]);
  const deadlines = {
    ...(random.chance(0.35) && { sla: { cancelAfter: random.pick([300, 1_000]) } }),
    ...(random.chance(0.2) && { expires: 200 }),
  };
  return { nodes: 1 + seed % 3, loss, keys, faults, deadlines };
}

/** Takes all signals of this name that its job has. */
export function readerOf(signal: PlannedSender["signal"]): Program {
  return {
    signal,
    idleBy: "timeout",
    idleMs: 1,
    hasKeys: false,
    signalsMax: 500,
    continuations: 0,
    stepMs: 0,
    lastStepMs: 0,
    leavesWait: false,
    failShare: 0,
  };
}

export function textOfSignalPlan({ nodes, keys, faults }: SignalPlan): string {
  const kinds = faults.map(({ kind }) => kind).join(", ");
  return `${keys.length} key(s) on ${nodes} node(s), with ${kinds || "no faults"}`;
}

function drawKey(key: string, random: Random): PlannedKey {
  const atMs = random.int(BEGIN_MS, BEGIN_MS + 3_000);
  const idleMs = random.pick([1, 30, 100, 400]);
  /** Its mailboxes get long enough for pages. */
  const hasBursts = random.fork(key).chance(0.3);
  const sending = (): Sending => {
    const route = random.pick(["job", "job", "batch", "serial batch"] as const);
    return {
      pauseMs: random.int(0, random.pick([10, 2 * idleMs, 800])),
      route,
      count: route === "job" ? 1 : random.int(1, 4) * (hasBursts ? 6 : 1),
      repeatsAfterMs: random.chance(0.2) ? random.int(0, 3_000) : undefined,
    };
  };
  return {
    key,
    atMs,
    isRemote: random.chance(0.4),
    program: {
      idleBy: random.pick(["timeout", "timeout", "sleep", "step"] as const),
      idleMs,
      signalsMax: random.chance(0.05) ? 0 : random.pick([1, 3, 100]),
      continuations: random.pick([0, 0, 2]),
      stepMs: random.pick([0, 20]),
      lastStepMs: random.pick([0, 50, 500]),
      leavesWait: random.chance(0.3),
      failShare: random.pick([0, 0, 0.15]),
      hasKeys: random.chance(0.3),
    },
    options: {
      retry: { attempts: random.pick([1, 3]), backoff: "fixed", base: "100ms" },
      ...(random.chance(0.4) && { retention: { completed: 0, failed: random.pick([0, 60_000]) } }),
    },
    senders: times(random.int(1, 3), (at) => ({
      signal: at > 0 && random.chance(0.15) ? "stray" : "add",
      sendings: times(random.int(3, 9), sending),
    })),
    actions: times(random.pick([0, 3, 12]), () => ({
      atMs: atMs + random.int(-300, 4_000),
      action: random.pick(ACTIONS),
    })),
  };
}
