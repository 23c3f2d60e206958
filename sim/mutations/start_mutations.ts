/**
 * Mutations of provisional starts: of what may begin before its start is committed, and of what it may do until then.
 * @module
 */
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import type { JobEffect, JobReply } from "../../actors/job/messages.ts";
import { PROVISIONAL_MS } from "../../runtime/limits.ts";
import type { JobBehaviour, Mutation } from "./mutation.ts";

type RunEffect = Extract<JobEffect, { kind: "run" }>;

/** `behaviour` whose provisional orders are changed. */
function orderingProvisionally(
  behaviour: JobBehaviour,
  change: (effect: RunEffect) => RunEffect,
): JobBehaviour {
  return {
    ...behaviour,
    receive: (job, message, context) => {
      const step = behaviour.receive(job, message, context);
      if (!step.provisional) return step;
      const effects = step.effects.map((one) => one.kind === "run" ? change(one) : one);
      return { ...step, effects };
    },
  };
}

/** Handlers that keep steps. */
const TALKATIVE: readonly string[] = ["work", "stepper", "postponing"];

/** Attempts begin too soon, or are forgotten. */
export const START_MUTATIONS: readonly Mutation[] = [
  {
    name: "everything-is-provisional",
    breaks: "what must not begin twice begins before its start is committed",
    behaviour: (behaviour) => ({
      ...behaviour,
      receive: (job, message, context) => {
        const step = behaviour.receive(job, message, context);
        const isStart = step.effects[0]?.kind === "run" && context.mayBeProvisional === true;
        return isStart ? { ...step, provisional: true } : step;
      },
    }),
  },
  {
    name: "provisional-again",
    breaks:
      "a job whose first attempt died uncommitted begins provisionally again, and is never counted",
    behaviour: (behaviour) => ({
      ...behaviour,
      receive: (job, message, context) =>
        message.kind === "start" && message.provisional
          ? behaviour.receive(job, message, { ...context, mayBeProvisional: true })
          : behaviour.receive(job, message, context),
    }),
  },
  {
    name: "start-never-committed",
    breaks: "an attempt that goes on is not committed until it ends",
    clock: (clock) => ({
      ...clock,
      after: (delayMs, fire) =>
        delayMs === PROVISIONAL_MS ? { cancel: () => {} } : clock.after(delayMs, fire),
    }),
  },
  {
    name: "hand-over-without-rest",
    breaks: "a shard is given up without committing the starts in it that are still provisional",
    cluster: true,
    // A wider window, so that it is hit.
    clock: (clock) => ({
      ...clock,
      after: (delayMs, fire) => clock.after(delayMs === PROVISIONAL_MS ? 300 : delayMs, fire),
    }),
    directory: (directory) => {
      directory.retire = () => Promise.resolve();
    },
  },
  {
    name: "fresh-for-every-owner",
    breaks: "a shard's next owner starts a job provisionally that the last one may have begun",
    cluster: true,
    directory: ({ loader }) => {
      const load = loader.load.bind(loader);
      loader.load = (cell) => {
        loader.rememberId(cell.id);
        load(cell);
      };
    },
  },
  {
    name: "steps-before-the-start",
    breaks:
      "a step is kept for later attempts though nobody will know that there was an earlier one",
    signal: (signal) => (id, message, settle) => {
      if (message.kind !== "commit-start") return signal(id, message, settle);
      settle({ kind: "handled", reply: { kind: "done" } } as MessageOutcome<JobReply>);
    },
  },
  {
    name: "fence-given-twice",
    breaks: "a provisional attempt has the fence of the attempt that follows when it is lost",
    behaviour: (behaviour) =>
      orderingProvisionally(behaviour, (effect) => {
        const { order } = effect;
        return { ...effect, order: { ...order, fence: order.fence + 1 } };
      }),
  },
  {
    name: "uncommitted-ends-have-no-room",
    breaks: "more jobs than there are slots have run without the store knowing",
    behaviour: (behaviour) =>
      orderingProvisionally(behaviour, (effect) => {
        const { provisional: _, ...rest } = effect;
        return TALKATIVE.includes(effect.order.name) ? effect : rest;
      }),
  },
  {
    name: "commands-see-the-uncommitted",
    breaks: "a command is answered from a start that the store has not seen",
    behaviour: (behaviour) => ({ ...behaviour, concludes: () => true }),
  },
];
