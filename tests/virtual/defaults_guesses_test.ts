/** Programs that can mean two things are right, refused or announced with every value of `defaults`. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { DEFAULTS_NAMES } from "../../runtime/defaults.ts";
import { createTestNode } from "../../testing.ts";
import { commandNode } from "../support/command_node.ts";

const ALL = [undefined, ...DEFAULTS_NAMES];
const KEY = "account-7";
const ENTRIES = [1, 2, 3, 4, 5];
const NO_PLACE = /take no place in its order.*name the key in the call.*inheritKey: false/;
const BLOCKS = /later jobs wait for them.*inheritKey: false.*name the key in the call/;
const PASSED = /postponed 4 times.*maxPostponements \(3\).*to false.*in steps/;

type Run = (ctx: HandlerContext) => unknown;

function assertLines(lines: readonly string[], expected: readonly RegExp[]): void {
  assert.equal(lines.length, expected.length, lines.join("\n"));
  expected.forEach((pattern, at) => assert.match(lines[at]!, pattern));
}

/** Runs `main` with the key, and then a job of that key in the ordered queue. Earlier entries take longer. */
async function ledger(defaults: string | undefined, main: Run) {
  const ended: unknown[] = [];
  const { client, pass, log } = commandNode({
    main,
    async entry(ctx, number: number) {
      await ctx.sleep(`${7 - number}s`);
      ended.push(number);
    },
  }, { defaults, queues: { ledger: { perKey: { ordered: true, inherit: true } } } });
  const { id } = await client.submit("main", null, { concurrencyKey: KEY });
  await pass("1m");
  await client.submit("entry", 6, { queue: "ledger", concurrencyKey: KEY });
  await pass("1m");
  return { ended, lines: await log(id) };
}

/** A job that is always refused, with `count` as its way to number the refusals. */
async function refused(
  config: Record<string, unknown>,
  count: (ctx: HandlerContext, refusal: number) => Promise<unknown>,
  options: { readonly pause?: "queue"; readonly jobs?: number; readonly limit?: null } = {},
) {
  const { pause, jobs = 1, limit = 3 } = options;
  const refusals = new Map<string, number>();
  const { client, pass, log } = commandNode({
    async main(ctx) {
      refusals.set(ctx.jobId, (refusals.get(ctx.jobId) ?? 0) + 1);
      await count(ctx, refusals.get(ctx.jobId)!);
      ctx.postpone("10s", { pause });
    },
  }, config);
  for (let at = 0; at < jobs; at++) {
    await client.submit("main", null, {
      id: `job-${at}`,
      ...(limit && { maxPostponements: limit }),
    });
  }
  await pass("65s");
  const { state, error } = await client.job("job-0").get();
  return { state, message: error?.message ?? "", lines: await log("job-0") };
}

const inCheckpoint = (ctx: HandlerContext, refusal: number) => ctx.checkpoint(refusal);

async function inSteps(ctx: HandlerContext, refusal: number): Promise<void> {
  for (let key = 1; key <= refusal; key++) await ctx.step("note", () => null, { key });
}

for (const defaults of ALL) {
  const name = `with the defaults ${defaults ?? "unset"}`;
  const guesses = defaults === "0.9";

  Deno.test(`${name}, entries that inherit an ordered key keep their order, or the log says that they don't`, async () => {
    const submitAll = (options: object): Run => async (ctx) => {
      for (const one of ENTRIES) await ctx.submit("entry", one, { queue: "ledger", ...options });
    };
    const { ended, lines } = await ledger(defaults, submitAll({}));
    assert.deepEqual(ended, [...guesses ? ENTRIES.toReversed() : ENTRIES, 6]);
    assertLines(lines, guesses ? [NO_PLACE] : []);
    assert.deepEqual(await ledger(defaults, submitAll({ concurrencyKey: KEY })), {
      ended: [...ENTRIES, 6],
      lines: [],
    });
  });

  Deno.test(`${name}, a delayed job that inherits an ordered key is announced, unless it says what it means`, async () => {
    const later = { queue: "ledger", delay: "14d" };
    const { ended, lines } = await ledger(defaults, (ctx) => ctx.submit("entry", 1, later));
    assert.deepEqual(ended, guesses ? [6] : []);
    assertLines(lines, [guesses ? NO_PLACE : BLOCKS]);
    assert.doesNotMatch(lines[0]!, /set inherit\.ordered/);
    const spellings: [Run, number[]][] = [
      [(ctx) => ctx.submit("entry", 1, { ...later, concurrencyKey: KEY }), []],
      [(ctx) => ctx.submit("entry", 1, { ...later, inheritKey: false }), [6]],
      [(ctx) => void ctx.call("entry", 1, { ...later, detached: true }), [6]],
      [(ctx) => ctx.submit("entry", 1, { delay: "14d" }), [6]],
    ];
    for (const [run, ended] of spellings) {
      assert.deepEqual(await ledger(defaults, run), { ended, lines: [] }, String(run));
    }
  });

  Deno.test(`${name}, a job that counts its refusals fails at its limit, or the log says why it goes on`, async () => {
    for (const count of [inCheckpoint, inSteps]) {
      const { state, message, lines } = await refused({ defaults }, count);
      assert.equal(state, guesses ? "scheduled" : "failed");
      assertLines(lines, guesses ? [PASSED] : []);
      if (guesses) continue;
      assert.match(message, /maxPostponements \(3\).*raise the limit/);
      assert.equal(message.includes("progressResetsPostponements"), count === inSteps);
    }
  });

  Deno.test(`${name}, a checkpoint hides no job that keeps renewing a cooldown`, async () => {
    for (const jobs of [1, 2]) {
      const options = { pause: "queue", jobs, limit: null } as const;
      const { lines } = await refused({ defaults }, inCheckpoint, options);
      assertLines(lines, [/asked for 4 cooldowns.*checkpoint/]);
    }
    const { state, lines } = await refused({ defaults }, inCheckpoint, { pause: "queue" });
    assert.equal(state, guesses ? "scheduled" : "failed");
    assertLines(lines, guesses ? [/asked for 4 cooldowns/, PASSED] : []);
  });

  Deno.test(`${name}, an import that stores several pages between its cooldowns gets no warning`, async () => {
    const inPages = async (ctx: HandlerContext, refusal: number) => {
      for (const page of [1, 2, 3]) await ctx.checkpoint(3 * refusal + page);
    };
    const unlimited = await refused({ defaults }, inPages, { pause: "queue", limit: null });
    assert.deepEqual([unlimited.state, unlimited.lines], ["scheduled", []]);
    const config = { defaults, jobs: { progressResetsPostponements: true } };
    const advised = await refused(config, inPages, { pause: "queue" });
    assert.deepEqual([advised.state, advised.lines], ["scheduled", []]);
  });

  Deno.test(`${name}, checkpoints around a call that is always refused don't hide its cooldowns`, async () => {
    const around = async (ctx: HandlerContext, refusal: number) => {
      for (const phase of ["calling", "refused", "refused"]) await ctx.checkpoint([phase, refusal]);
    };
    const { lines } = await refused({ defaults }, around, { pause: "queue", limit: null });
    assertLines(lines, [/asked for 4 cooldowns/]);
  });

  Deno.test(`${name}, nodes that say what progress means for postponements warn only of checkpoints`, async () => {
    const saying = (value: boolean) => ({ defaults, jobs: { progressResetsPostponements: value } });
    const outcomeOf = async (value: boolean, count: typeof inSteps) => {
      const { state, lines } = await refused(saying(value), count, { pause: "queue" });
      return [state, lines.length];
    };
    assert.deepEqual(await outcomeOf(true, inSteps), ["scheduled", 0]);
    assert.deepEqual(await outcomeOf(true, inCheckpoint), ["scheduled", 2]);
    assert.deepEqual(await outcomeOf(false, inSteps), ["failed", 0]);
    assert.deepEqual(await outcomeOf(false, inCheckpoint), ["failed", 0]);
  });

  Deno.test(`${name}, an import that outlasts the default timeout is told that only steps restart it`, async () => {
    async function imported(keep: (ctx: HandlerContext, page: number) => Promise<unknown>) {
      const run: Run = async (ctx) => {
        for (const key of [1, 2, 3]) {
          // A step that fails takes virtual time, and stores no result.
          await ctx.step("read", () => new Promise(() => {}), { key, timeout: "4m" })
            .catch(() => null);
          await keep(ctx, key);
        }
      };
      const { client } = createTestNode({
        handlers: [{ name: "main", run }],
        config: { defaults },
      });
      const job = await client.submit("main", null, { retry: { attempts: 1 } });
      const { state, error } = await job.ended();
      return error?.message ?? state;
    }
    const restarts = defaults !== undefined && defaults !== "0.8";
    const expected = restarts
      ? /a longer one.*each part of the work a step.*a checkpoint or a cursor doesn't/
      : defaults === undefined
      ? /^completed$/
      : /a longer one.*With `stepsRestartTimeout`/;
    assert.match(await imported(inCheckpoint), expected);
    const byStep = await imported((ctx, key) => ctx.step("write", () => null, { key }));
    assert.match(byStep, restarts ? /^completed$/ : expected);
  });
}

for (const defaults of ["0.9", "0.10"]) {
  Deno.test(`with the defaults ${defaults}, the node's log has these warnings once for each handler`, async () => {
    const logged: [string, string][] = [];
    const remind: Run = (ctx) => ctx.submit("noop", 1, { queue: "ledger", delay: "1h" });
    const { client, pass } = commandNode({
      remind,
      async inStep(ctx) {
        await ctx.step("remind", () => remind(ctx));
        await ctx.step("rest", () => null);
      },
      async refused(ctx) {
        await inCheckpoint(ctx, Number(ctx.lastCheckpoint ?? 0) + 1);
        ctx.postpone("10s");
      },
    }, {
      defaults,
      retention: { completed: 0 },
      queues: { ledger: { perKey: { ordered: true } } },
    }, {
      log(level, message, fields) {
        if (level === "warn") logged.push([`${fields?.event} ${fields?.["handler"]}`, message]);
      },
    });
    for (const name of ["remind", "inStep", "refused"]) {
      for (const key of [1, 2, 3]) {
        await client.submit(name, null, { concurrencyKey: `${name}-${key}`, maxPostponements: 3 });
      }
      await pass("65s");
    }
    const guesses = defaults === "0.9";
    assert.deepEqual(
      logged.map(([what]) => what),
      guesses
        ? ["job.key-unordered remind", "job.key-unordered inStep", "job.limit-passed refused"]
        : ["job.key-blocked remind", "job.key-blocked inStep"],
    );
    assertLines(
      logged.map(([, message]) => message),
      guesses ? [NO_PLACE, NO_PLACE, PASSED] : [BLOCKS, BLOCKS],
    );
  });
}
