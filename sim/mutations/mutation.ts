/**
 * Mutation: a deliberately broken build, made by wrapping parts where the simulator composes them. The product has no
 * switch for any of it.
 * @module
 */
import type { JobEffect, JobMessage, JobReply } from "../../actors/job/messages.ts";
import type { DeadlineBehaviour } from "../../actors/deadline/looks.ts";
import type { Executor } from "../../dispatch/executor.ts";
import type { HandlerContext } from "../../handler/define.ts";
import type { QueueSlotLimits } from "../../dispatch/slots.ts";
import type { JobState } from "../../actors/job/state.ts";
import type { flowBehaviour } from "../../actors/flow/behaviour.ts";
import type { limiterBehaviour } from "../../actors/limiter/behaviour.ts";
import type { ScheduleBehaviour } from "../../actors/schedule/behaviour.ts";
import type { orderedKeyBehaviour } from "../../actors/order/behaviour.ts";
import type { uniqueKeyBehaviour } from "../../actors/unique/behaviour.ts";
import type { Behaviour } from "../../runtime/actor/behaviour.ts";
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";
import type { Perform } from "../../runtime/system/directory.ts";
import type { WakeLimit } from "../../runtime/wakeups/wake_admission.ts";
import type { Relay } from "../streams/balancer.ts";

/** The job's behaviour, as composed. */
export type JobBehaviour = Behaviour<JobState, JobMessage, JobReply, JobEffect>;

/** Sends a job a message about its own work, as the dispatcher does. */
export type Signal = (
  id: ActorId,
  message: JobMessage,
  settle: (settled: MessageOutcome<JobReply>) => void,
) => void;

/** One broken build. Parts that it does not name are unchanged. */
export interface Mutation {
  readonly name: string;
  /** What is broken, in a few words. */
  readonly breaks: string;
  /** True: only several nodes can reveal it. */
  readonly cluster?: boolean;
  /** True: only the runs with items for lists can reveal it. */
  readonly collects?: boolean;
  /** True: only the runs with streams can reveal it. Those take no other parts than `wire` and these two. */
  readonly streams?: boolean;
  /** True: only the runs with signals for keys can reveal it. Those take no other parts than `wire` and `relay`. */
  readonly signals?: boolean;
  /** True: only the runs of repeated submissions can reveal it. Those take the same parts. */
  readonly repeats?: boolean;
  /** True: only the runs of repairs can reveal it. Those take the same parts too. */
  readonly repairs?: boolean;
  /** True: only the runs of tenants can reveal it. Those take the same parts too. */
  readonly tenants?: boolean;
  /** True: only the runs of places can reveal it. Those take no other part than `behaviour`. */
  readonly places?: boolean;
  /** Breaks the requests that a gateway gets, or its responses. */
  readonly relay?: Relay;
  /** Breaks what a handler's library has noted of a chunk. */
  readonly afterEmit?: (ctx: HandlerContext) => void;
  /** Breaks the store itself, beneath the recorder. Called once per run. */
  readonly store?: (store: Store) => Store;
  /** Breaks the runtime's view of the store. */
  readonly wire?: (store: Store) => Store;
  readonly clock?: (clock: Clock) => Clock;
  readonly behaviour?: (
    behaviour: JobBehaviour,
    perform: Perform<JobEffect>,
  ) => JobBehaviour;
  readonly flow?: (behaviour: ReturnType<typeof flowBehaviour>) => ReturnType<typeof flowBehaviour>;
  readonly deadline?: (behaviour: DeadlineBehaviour) => DeadlineBehaviour;
  readonly uniqueKey?: (behaviour: typeof uniqueKeyBehaviour) => typeof uniqueKeyBehaviour;
  readonly orderedKey?: (behaviour: typeof orderedKeyBehaviour) => typeof orderedKeyBehaviour;
  readonly limiter?: (behaviour: typeof limiterBehaviour) => typeof limiterBehaviour;
  readonly schedule?: (behaviour: ScheduleBehaviour) => ScheduleBehaviour;
  readonly perform?: (perform: Perform<JobEffect>) => Perform<JobEffect>;
  /** Breaks the way from the dispatcher to the executor. */
  readonly order?: (run: Executor["run"]) => Executor["run"];
  readonly admission?: (gate: WakeLimit) => WakeLimit;
  readonly limits?: (limits: QueueSlotLimits) => QueueSlotLimits;
  readonly signal?: (signal: Signal) => Signal;
  readonly draft?: (draft: Omit<Draft, "shard">) => Omit<Draft, "shard">;
}
