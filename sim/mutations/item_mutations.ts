/**
 * Mutations of collected jobs.
 * @module
 */
import type { Mutation } from "./mutation.ts";

/** Lists forget or mix up their items. */
export const ITEM_MUTATIONS: readonly Mutation[] = [
  {
    name: "item-ids-forgotten",
    breaks: "the ids of items are forgotten once their list has closed",
    collects: true,
    wire: (store) => ({
      ...store,
      load: async (ids, options) =>
        (await store.load(ids, options)).map((found) => found?.kind === "item" ? undefined : found),
    }),
  },
  {
    name: "open-list-forgets-ids",
    breaks: "an open list doesn't know its items, so two tries at once add both",
    collects: true,
    behaviour: (job) => ({
      ...job,
      receive: (state, message, context) => {
        if (message.kind !== "collect") return job.receive(state, message, context);
        const items = message.items.map(({ id, payload }) => ({
          id: id && [...id].reverse().join("") + context.nextVersion,
          payload,
        }));
        return job.receive(state, { ...message, items }, context);
      },
    }),
  },
  {
    name: "tail-of-a-list-lost",
    breaks:
      "a node that reads an open list loses all of its tail but the first addition, which it repeats",
    collects: true,
    wire: (store) => ({
      ...store,
      journal: async (query) => {
        const lines = await store.journal(query);
        if (query.stream !== "items") return lines;
        return lines.map((line) => ({ ...line, text: lines[0]!.text }));
      },
    }),
  },
  {
    name: "followed-list-stays-open",
    breaks: "a list takes items although a later job has joined its ordered key",
    collects: true,
    behaviour: (job) => ({
      ...job,
      receive: (state, message, context) => {
        if (message.kind !== "collect") return job.receive(state, message, context);
        const { closes: _, ...offered } = message;
        return job.receive(state, offered, context);
      },
    }),
  },
  {
    name: "options-of-items-ignored",
    breaks: "a list takes items whose options differ from its own",
    collects: true,
    behaviour: (job) => ({
      ...job,
      receive: (state, message, context) =>
        job.receive(
          state,
          message.kind === "collect"
            ? {
              ...message,
              options: message.options.map(({ collect }) => ({ ...state.spec, collect })),
            }
            : message,
          context,
        ),
    }),
  },
  {
    name: "items-added-backwards",
    breaks: "the items of one request join their list in reverse",
    collects: true,
    behaviour: (job) => ({
      ...job,
      receive: (state, message, context) =>
        job.receive(
          state,
          message.kind === "collect" ? { ...message, items: message.items.toReversed() } : message,
          context,
        ),
    }),
  },
];
