/**
 * LeftWorkflows: handlers whose jobs an earlier release leaves waiting, and what each must do before and after.
 * @module
 */
import type { Release } from "../support/previous_release.ts";

export interface LeftWorkflow {
  /**
   * The handler's body. `act(text)` is an effect, and `step(name, text = name, options)` a step with one. `go()` waits
   * for the signal `go`. The handler `act` has its payload's `text` as an effect of the job `of`, and the queue `later` is
   * paused until the upgrade is over.
   */
  readonly code: string;
  /** Absent: every release with waits. */
  readonly releases?: readonly Release[];
  /** The name of the wait in which it is left; absent: `go`. */
  readonly waitsFor?: string;
  /** The requests below the job's path that let it go on; absent: the signal `go`. */
  readonly wakes?: readonly string[];
  /** Its effects on the release, and on this version. */
  readonly before: readonly string[];
  readonly after: readonly string[];
  /** Absent: `completed`. */
  readonly ends?: "failed";
  /** Its last effect is that of another job, after its own end. */
  readonly actsLate?: true;
  /** Its replay has to guess, and says so. */
  readonly warns?: true;
  /** It breaks a rule of strict handlers. */
  readonly isLoose?: true;
}

const loop = (round: string) => `for (let at = ctx.lastCheckpoint ?? 0; at < 4; at++) { ${round} }`;
const SENDS = { before: ["send 0", "send 1"], after: ["send 2", "send 3"], isLoose: true } as const;

export const LEFT_WORKFLOWS: Readonly<Record<string, LeftWorkflow>> = {
  "sleeps": {
    code: `const paid = await step("pay");
      await ctx.sleep(1);
      await ctx.sleep("30d", { name: "trial" });
      await step("mail", "mail " + paid);`,
    waitsFor: "trial",
    wakes: ["run"],
    before: ["pay"],
    after: ["mail pay"],
  },
  "signal": {
    code: `await ctx.step("order", async () => [await step("reserve"), await step("pay")]);
      await step("ship", "ship " + await go());`,
    before: ["reserve", "pay"],
    after: ["ship signal/go"],
  },
  "call": {
    code: `const quote = await ctx.call("act", { text: "quote", of });
      const pack = await ctx.call("act", { text: "pack", of }, { name: "pack", queue: "later" });
      await step("ship", "ship " + [quote, pack]);`,
    waitsFor: "pack",
    wakes: [],
    before: ["quote"],
    after: ["pack", "ship quote,pack"],
  },
  "fan-out": {
    code: `await ctx.callEach("echo", []);
      await step("list");
      const items = ["a", "b"].map((text) => ({ text, of }));
      const batch = await ctx.callEach("act", items, { queue: "later", concurrency: 1 });
      await step("sum", "sum " + await Array.fromAsync(batch, ({ result }) => result));`,
    waitsFor: "act",
    wakes: [],
    before: ["list"],
    after: ["a", "b", "sum a,b"],
  },
  "backoff": {
    code: `await step("reserve");
      await pay({ retry: { attempts: 2, backoff: "fixed", base: "30d", max: "30d", jitter: 0 } });
      await step("ship");`,
    releases: ["0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0"],
    waitsFor: "pay (retry)",
    wakes: ["run"],
    before: ["reserve", "pay"],
    after: ["pay", "ship"],
  },
  "caught-error": {
    code: `const way = await pay().then(
        () => step("ship"),
        ({ code }) => step(code === "E_CARD" ? "remind" : "cancel"),
      );
      await step("note");
      await go();
      await step("close", "close " + way);`,
    before: ["pay", "remind", "note"],
    after: ["close remind"],
  },
  "caught-error-of-child": {
    code: `await ctx.call("fail", null, { retry: { attempts: 1 } }).catch(() => step("remind"));
      await go();
      await step("close");`,
    before: ["remind"],
    after: ["close"],
  },
  "race": {
    code: `const first = await Promise.race([ctx.waitFor("vote"), ctx.sleep(1)]) ?? "none";
      await step("remind");
      await go();
      await step("count", "count " + [first, await ctx.waitFor("vote")]);`,
    wakes: ["signal/vote", "signal/go"],
    before: ["remind"],
    after: ["count none,signal/vote"],
  },
  "undos": {
    code: `const book = (part) =>
        ctx.step(part, () => ({ text: "undo " + act(part), of }), { undo: "act" });
      await book("flight");
      await book("hotel");
      await go();
      await book("car");
      throw Object.assign(new Error("no visa"), { retryable: false });`,
    releases: ["0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0"],
    before: ["flight", "hotel"],
    after: ["car", "undo car", "undo hotel", "undo flight"],
    ends: "failed",
    actsLate: true,
  },
  "submit": {
    code: `await ctx.submit("act", { text: "mail", of });
      await go();
      await step("close");`,
    before: [],
    after: ["close", "mail"],
    actsLate: true,
  },
  "submit-in-step": {
    code: `await ctx.step("order", () => ctx.submit("act", { text: "mail", of }));
      await go();
      await step("close");`,
    before: [],
    after: ["close", "mail"],
    actsLate: true,
  },
  "one-name": {
    code: `for (const at of [0, 1, 2, 3]) {
        if (at === 2) await go();
        await step("send", "send " + at);
      }`,
    ...SENDS,
  },
  "checkpoints-one-name": {
    code: loop(`if (at === 2) await go();
      await step("send", "send " + at);
      await ctx.checkpoint(at + 1);`),
    ...SENDS,
    warns: true,
  },
  "checkpoints-one-name-skipped-wait": {
    code: loop(`await step("send", "send " + at);
      await ctx.checkpoint(at + 1);
      if (at === 1) await go();`),
    ...SENDS,
    warns: true,
  },
  "checkpoints-first-round": {
    code: loop(`await step("send", "send " + at);
      await ctx.checkpoint(at + 1);
      await go();`),
    wakes: Array(4).fill("signal/go"),
    before: ["send 0"],
    after: ["send 1", "send 2", "send 3"],
    isLoose: true,
    warns: true,
  },
  "checkpoints-last-round": {
    code: loop(`if (at === 3) await go();
      await step("send", "send " + at);
      await ctx.checkpoint(at + 1);`),
    before: ["send 0", "send 1", "send 2"],
    after: ["send 3"],
    isLoose: true,
    warns: true,
  },
  "checkpoints-names-by-item": {
    code: loop(`await step("send " + at);
      if (at === 1) await go();
      await ctx.checkpoint(at + 1);`),
    ...SENDS,
    warns: true,
  },
  "checkpoint-as-flag": {
    code: `const isCharged = ctx.lastCheckpoint;
      await step("load");
      if (!isCharged) {
        act("charge");
        await ctx.checkpoint("charged");
      }
      await go();
      await step("ship");`,
    // Version 0.4.0 has deleted the flag before the job waits.
    releases: ["0.3.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0"],
    before: ["load", "charge"],
    after: ["ship"],
    isLoose: true,
    warns: true,
  },
};

/** The file with each workflow twice: the one whose name ends in `.strict` is strict if `isStrict`. */
export function handlersFile({ isStrict }: { readonly isStrict: boolean }): string {
  const bodies = Object.entries(LEFT_WORKFLOWS).map(([name, { code }]) =>
    `"${name}": async ({ ctx, of, act, step, pay, go }) => { ${code} },`
  );
  return `import { appendFileSync, existsSync } from "node:fs";
const note = (of, text) => (appendFileSync("ledger", of + " " + text + "\\n"), text);
function partsOf(ctx) {
  const act = (text) => note(ctx.jobId, text);
  const step = (name, text = name, ...options) => ctx.step(name, () => act(text), ...options);
  const pay = (...options) => ctx.step("pay", () => {
    act("pay");
    if (!existsSync("gates/paid")) throw Object.assign(new Error("declined"), { code: "E_CARD" });
  }, ...options);
  return { ctx, of: ctx.jobId, act, step, pay, go: () => ctx.waitFor("go") };
}
export default [
  { name: "act", isolation: "inline", run: (_ctx, { of, text }) => note(of, text) },
  ...Object.entries({ ${bodies.join("\n")} }).flatMap(([name, body]) => {
    const plain = { name, isolation: "inline", run: (ctx) => body(partsOf(ctx)) };
    return [plain, { ...plain, name: name + ".strict", ${isStrict ? "strict: true" : ""} }];
  }),
];`;
}
