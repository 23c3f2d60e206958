/**
 * A worker whose jobs call a provider, and last until it answers: `PROVIDER NODE…`.
 * @module
 */
import { defineJob } from "../../handler/define.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";

const [provider, ...url] = Deno.args;
const call = defineJob({
  name: "call",
  run: async (ctx) => {
    const response = await fetch(`${provider}/${ctx.jobId}`, { signal: ctx.signal });
    await response.body?.cancel();
  },
});
// It has room for more than all tenants may run, and a busy machine doesn't cost it its attempts.
await createWorker({ url, concurrency: 500, lease: "2m", handlers: [call] }).start();
