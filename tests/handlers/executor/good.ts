import { defineJob } from "orrery";

/** As in clients that batch requests: the first request sets the timer for all. */
let gathering: Promise<string> | undefined;
/** That timer sends the batch only once a request waits for it. */
let isAwaited = false;

export default defineJob<{ act: string; ms?: number; n?: number; announce?: boolean }>({
  name: "good",
  retry: { attempts: 7 },
  // An attempt that obeys its signal has all the time it needs.
  grace: "5m",
  async run(ctx, { act, ms = 0, n = 0, announce }) {
    if (announce) ctx.log("announced");
    switch (act) {
      case "noop":
        return null;
      case "facts":
        return {
          jobId: ctx.jobId,
          name: ctx.name,
          attempt: ctx.attempt,
          maxAttempts: ctx.maxAttempts,
          isLastAttempt: ctx.isLastAttempt,
          idempotencyKey: ctx.idempotencyKey,
          fence: ctx.fence,
          scheduledFor: ctx.scheduledFor,
          lastCheckpoint: ctx.lastCheckpoint,
          startedAt: Date.now(),
        };
      case "subclass": {
        class PaymentError extends RangeError {}
        throw new (class CardDeclined extends PaymentError {})("no");
      }
      case "sleep":
        await new Promise((wake) => setTimeout(wake, ms));
        return "slept";
      case "signal":
        await new Promise((_, reject) =>
          ctx.signal.addEventListener("abort", () => reject(ctx.signal.reason))
        );
        return null;
      case "gather":
        isAwaited = n > 0;
        gathering ??= new Promise((send) => {
          const timer = setInterval(() => {
            if (!isAwaited) return;
            clearInterval(timer);
            gathering = undefined;
            send(ctx.jobId);
          }, 20);
        });
        return n === 0 ? "left to others" : await gathering;
      case "tidy":
        ctx.log("begun");
        await new Promise((stop) => ctx.signal.addEventListener("abort", stop));
        await new Promise((wake) => setTimeout(wake, ms));
        ctx.log("tidied up");
        return null;
      case "steps": {
        let ran = 0;
        const stepped: string[] = [];
        for (let at = 0; at < n; at++) {
          stepped.push(await ctx.step(`s${at}`, () => `${ctx.attempt}:${++ran}`));
        }
        await ctx.checkpoint({ ran });
        await ctx.progress(50);
        ctx.log("ran", ran, { stepped });
        console.log("to the console");
        return { ran, stepped, checkpoint: ctx.lastCheckpoint };
      }
      case "print": {
        // Node's module takes time to load: only a handler that prints waits for it.
        const { default: process } = await import("node:process");
        const { default: fs } = await import("node:fs");
        console.table([{ a: 1 }]);
        process.stdout.write("by pro");
        process.stdout.write("cess\n");
        for (const byte of new TextEncoder().encode("é😀\n")) {
          process.stdout.write(Uint8Array.of(byte));
        }
        fs.writeSync(2, "by descriptor\n");
        await Deno.stderr.write(new TextEncoder().encode("by Deno"));
        return new Map([["tags", new Set(["x"])]]);
      }
      case "hang":
        console.log("round", 1);
        ctx.log("round", 2);
        return Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      case "soft-fail":
        throw Object.assign(new Error("try later"), { name: "Later", retryAfter: "90s" });
      case "hard-fail":
        throw Object.assign(new Error("never"), { name: "Never", retryable: false });
      default:
        throw new Error(`no act ${act}`);
    }
  },
});
