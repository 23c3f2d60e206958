/**
 * A worker, by default with two slots. It fails the jobs of the tenant `acme` at once, and all jobs if it is named
 * `broken`. If it is named `paused`, it takes none.
 * @module
 */
import { defineJob } from "../../handler/define.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { pause } from "../support/eventually.ts";

export interface Charge {
  readonly ms: number;
  readonly tenant?: string;
  /** An attempt that begins before this time fails at its end. */
  readonly downUntilMs?: number;
}

const [url = "", name = "", slots = "2"] = Deno.args;
const charge = defineJob({
  name: "charge",
  run: async (_ctx, { ms, tenant, downUntilMs = 0 }: Charge) => {
    if (name === "broken" || tenant === "acme") throw new Error("the secret is missing");
    const isDown = Date.now() < downUntilMs;
    await pause(ms);
    if (isDown) throw new Error("the service is down");
  },
});
const worker = createWorker({ url, name, concurrency: Number(slots), handlers: [charge] });
await worker.start();
if (name === "paused") worker.pause();
