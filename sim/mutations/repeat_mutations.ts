/**
 * Mutations of what recognises a client's repetition.
 * @module
 */
import { TOMBSTONE_TALLY } from "../../actors/job/tombstone.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";
import type { Mutation } from "./mutation.ts";
import { withRequestText } from "./stream_mutations.ts";

/** A repetition passes for a new submission. */
export const REPEAT_MUTATIONS: readonly Mutation[] = [
  {
    name: "tombstone-not-found",
    breaks: "a repetition doesn't see that its job was purged",
    repeats: true,
    wire: (store) => ({
      ...wrapStore(store, (_op, work) => work()),
      load: async (ids, options) =>
        (await store.load(ids, options)).map((one) =>
          one?.index.tally === TOMBSTONE_TALLY ? undefined : one
        ),
    }),
  },
  {
    name: "unique-job-without-token",
    breaks: "a unique job in a batch has nothing by which its repetition finds it",
    repeats: true,
    relay: withRequestText((text) => text.replace(/,"token":"[^"]*"\}/g, "}")),
  },
];
