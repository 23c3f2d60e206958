/** The worker of parallel_steps_test.ts. Like many applications, it exits at an unhandled rejection. */
import process from "node:process";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import handler from "../handlers/side_by_side.ts";

process.on("unhandledRejection", () => process.exit(1));
const { emit } = process;
/** Its branch is rejected unhandled. A step puts the original `emit` back, as signal-exit does. */
const restoring = defineJob({
  name: "restoring",
  retry: { attempts: 4, base: 1 },
  async run(ctx) {
    const branch = (async () => {
      for (let key = 1; key <= ctx.attempt; key++) {
        await ctx.step("run", () => new Promise((done) => setTimeout(done, 20)), { key });
      }
      await ctx.step("upload", () => {});
    })();
    await ctx.step("check", () => {
      process.emit = emit;
      if (!ctx.isLastAttempt) throw new Error("not yet");
    });
    await branch;
  },
});
const handlers = [{ ...handler, name: "remote" }, restoring];
await createWorker({ url: process.argv[2]!, handlers }).start();
