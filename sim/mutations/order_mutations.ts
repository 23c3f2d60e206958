/**
 * Mutations of ordered keys.
 * @module
 */
import type { Mutation } from "./mutation.ts";

/** The actors of ordered keys misbehave. */
export const ORDER_MUTATIONS: readonly Mutation[] = [
  {
    name: "turn-ends-when-taken",
    breaks: "an ordered key calls the next job as soon as one has taken its turn",
    orderedKey: (key) => ({
      ...key,
      receive: (state, message, context) =>
        key.receive(
          state,
          message.kind === "called" ? { ...message, isTaken: false } : message,
          context,
        ),
    }),
  },
  {
    name: "key-forgets-children",
    breaks: "a job doesn't hear that a child which has ended has left children at work",
    behaviour: (behaviour) => ({
      ...behaviour,
      receive: (job, message, context) =>
        behaviour.receive(
          job,
          message.kind === "children-ended" ? { ...message, windingDown: [] } : message,
          context,
        ),
    }),
  },
  {
    name: "batch-joins-backwards",
    breaks: "the jobs of a batch join their ordered key in reverse",
    orderedKey: (key) => ({
      ...key,
      receive: (state, message, context) => {
        if (message.kind !== "news") return key.receive(state, message, context);
        const news = message.news.map((one) =>
          "join" in one ? { join: one.join.toReversed() } : one
        );
        return key.receive(state, { ...message, news }, context);
      },
    }),
  },
  {
    name: "reservations-dropped",
    breaks: "an ordered key keeps no place for the job that a relay is to make",
    collects: true,
    orderedKey: (key) => ({
      ...key,
      receive: (state, message, context) => {
        if (message.kind !== "news") return key.receive(state, message, context);
        const news = message.news.map((one) =>
          "join" in one ? { join: one.join.filter(([, , relay]) => relay === undefined) } : one
        );
        return key.receive(state, { ...message, news }, context);
      },
    }),
  },
];
