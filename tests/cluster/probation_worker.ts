/**
 * A worker with two slots. It fails the jobs of the tenant `acme` at once, and all jobs if it is named `broken`.
 * @module
 */
import { defineJob } from "../../handler/define.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { pause } from "../support/eventually.ts";

const [url = "", name = ""] = Deno.args;
const charge = defineJob({
  name: "charge",
  run: async (_ctx, { ms, tenant }: { ms: number; tenant?: string }) => {
    if (name === "broken" || tenant === "acme") throw new Error("the secret is missing");
    await pause(ms);
  },
});
await createWorker({ url, name, concurrency: 2, handlers: [charge] }).start();
