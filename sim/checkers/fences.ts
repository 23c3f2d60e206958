/**
 * Fences: what an attempt gets for targets that refuse late writers.
 * @module
 */
import type { Checker } from "./checker.ts";
import { TakenOverShards } from "./starts.ts";

/** job.J23. */
export const fences: Checker = {
  name: "fences",
  proves: "every attempt has a higher fence than all that were ordered before it",
  watch: ({ fail, ledger }) => {
    const highest = new Map<string, number>();
    const robbed = new TakenOverShards(ledger);
    return {
      see: (event) => {
        robbed.see(event);
        if (event.kind === "inserted") highest.delete(event.id);
        if (event.kind !== "ordered") return;
        const { fence, key: { jobId, token } } = event.order;
        const before = highest.get(jobId) ?? 0;
        if (fence <= before && !robbed.of(jobId, event.boot)) {
          fail(jobId, `${token} has the fence ${fence}, after ${before}`);
        }
        highest.set(jobId, Math.max(fence, before));
      },
    };
  },
};
