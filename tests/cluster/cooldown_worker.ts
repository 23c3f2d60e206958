/**
 * A worker with five slots, whose jobs call a provider and follow the manual's recipe for a 429.
 * @module
 */
import { defineJob } from "../../handler/define.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";

const call = defineJob({
  name: "call",
  run: async (ctx, { url, pause }: { url: string; pause: "queue" | "key" }) => {
    const response = await fetch(url, { signal: ctx.signal });
    if (response.status === 429) {
      const seconds = Number(response.headers.get("retry-after")) || 30;
      ctx.postpone(seconds * 1000, { pause });
    }
  },
});
await createWorker({ url: Deno.args, concurrency: 5, handlers: [call] }).start();
