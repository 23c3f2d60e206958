/**
 * ItemOptions: an item joins only a list that has its options at that moment, and none that is due and expires.
 *
 * Intuition: an item's payload says which options its sender has given it.
 * @module
 */
import { type ItemPayload, optionsText } from "../plans/planned_item.ts";
import type { Checker } from "./checker.ts";

/** collect.O2, collect.A4. */
export const itemOptions: Checker = {
  name: "item-options",
  proves:
    "an item runs with its own options, whatever other items and commands on lists have asked for",
  watch: ({ fail }) => {
    const seen = new Set<string>();
    return {
      see: (event) => {
        if (event.kind !== "inserted" && event.kind !== "moved") return;
        const { id, after: { job: { spec } } } = event;
        if (!spec.collect) return;
        const [before, carries] = event.kind === "moved"
          ? [event.before, event.transition.carries]
          : [];
        const written = [spec.payload, ...carries?.lines?.texts ?? []].join();
        for (const [text] of written.matchAll(/\{"sender".*?\}/g)) {
          if (seen.has(text)) continue;
          seen.add(text);
          const { sender, number, options = optionsText(spec) } = JSON.parse(text) as ItemPayload;
          const name = `${sender} #${number}`;
          if (options !== optionsText(spec)) {
            fail(id, `has the options ${optionsText(spec)}, and took ${name} with ${options}`);
          }
          if (spec.expiry && before?.job.state === "pending") {
            fail(id, `expires, and took ${name} after it was due`);
          }
        }
      },
    };
  },
};
