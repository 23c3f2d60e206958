/** Jobs that a handler of version 0.10.0 without `strict` has begun. Their reports are those that it sends. */
import assert from "node:assert/strict";
import { inspect } from "node:util";
import type { HandlerContext } from "../../mod.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { copyStore } from "../../node/copy/copy_store.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

type Run = (ctx: HandlerContext) => unknown;

const PAGE = /[Ss]ee docs\/upgrades\.md#workflows-that-were-not-strict$/;
const STORED_ERRORS = /See docs\/reference\/steps\.md#stored-errors$/;

const step = (name: string, turn: number, result: unknown, more: Json = {}) => (
  { kind: "step", name, turn, result: JSON.stringify(result), ...more }
);
const mail = (page: unknown, place: Json) => (
  { request: '{"name":"mail"}', payload: JSON.stringify(page), ...place }
);
const batch = (key: number, ...submitted: Json[]) =>
  step(`submitted before checkpoint [key ${key}]`, 1, true, { submitted });
const checkpoint = (value: unknown, note: Json) => (
  { kind: "checkpoint", value: JSON.stringify(value), note: JSON.stringify(note) }
);
const signal = (name: string) => ({ kind: "signal", name, turn: 1, check: name, signal: name });
const waiting = (known: number, begin: Json[], open: string[] = []) => ({
  kind: "waiting",
  known,
  begin,
  awaited: [...open, ...begin.map(({ kind, turn, name }) => `${kind}:${turn}:${name}`)],
  revision: 2,
});
const GO = waiting(0, [signal("go")]);
const POSTPONED = { kind: "postponed", delayMs: 1_000 };
const FIRST_PAGE = [
  batch(1, mail(0, { number: 1 })),
  checkpoint(1, { position: 0, submitted: [1] }),
];

/** Stores the reports of these attempts, and lets `run` go on with their job. Text stands for a signal. */
async function upgraded(history: readonly (readonly Json[] | string)[], run: Run) {
  const old = await protocolNode();
  const worker = old.workerOf("old");
  await old.submit({ id: "job" });
  for (const reports of history) {
    if (typeof reports === "string") await old.ask(`POST /job/job/signal/${reports}`, reports);
    else {
      const attempt = only(await worker.poll());
      for (const report of reports) {
        assert.equal(only(await worker.report(attempt, report)).verdict, "ok");
      }
    }
  }
  const store = new MemoryStore({ wallMs: () => 0 }, { shards: 1 });
  old.world.system.drain();
  await old.until(old.world.system.close());
  await copyStore({ source: old.world.store, target: store, shards: 1, clock: old.world.clock });

  const code = { run };
  const mailed: unknown[] = [];
  const world = makeWorld({
    handlers: [
      { name: "greet", run: (ctx: HandlerContext) => code.run(ctx) },
      { name: "mail", run: (_ctx: HandlerContext, page: unknown) => void mailed.push(page) },
    ],
    config: {},
    startMs: old.world.clock.wallMs(),
    store,
    boot: "new" as InstanceId,
    holdsJobs: true,
  });
  const time = new TimeKeeper(world, { patienceMs: 5 });
  const job = createClient({
    url: "http://localhost",
    fetch: (input, init) => time.fetch(new Request(input, init)),
    wait: (ms) => time.pause(Math.ceil(ms)),
  }).job("job");
  const after = async (span: string) => (await time.pass(span), await job.get());
  await time.pass("1s");
  return {
    job,
    code,
    after,
    /** Checks that the job is held, with this change. */
    async held(message: RegExp, change?: string) {
      let { state, error } = await after("5m");
      // A held job is tried again at random moments.
      while (state === "running") ({ state, error } = await after("1s"));
      assert.deepEqual([state, error?.name], ["retrying", "ReplayMismatchError"]);
      assert.match(error!.message, message);
      assert.match(error!.message, change?.startsWith("class:") ? STORED_ERRORS : PAGE);
      assert.equal(error!.details?.["change"], change);
    },
    accept: () => job.retry({ acceptChange: true }),
    /** Checks that the job completes, and returns the payloads of the jobs that it has submitted. */
    async completed() {
      const { state, error } = await after("5h");
      assert.equal(state, "completed", error?.message);
      return mailed.toSorted();
    },
  };
}

async function pagesWithKeys(ctx: HandlerContext): Promise<void> {
  for (let page = Number(ctx.lastCheckpoint ?? 0); page < 3; page++) {
    await ctx.step("mail", () => ctx.submit("mail", page), { key: page });
    await ctx.checkpoint(page + 1);
    await ctx.sleep("1h", { key: page });
  }
}

const SLEEPS = waiting(0, [{ kind: "sleep", name: "sleep [key 0]", turn: 1, delayMs: 3_600_000 }]);

Deno.test("jobs that were stored with a checkpoint outlast later checkpoints", async () => {
  const { completed } = await upgraded([[...FIRST_PAGE, SLEEPS]], pagesWithKeys);
  assert.deepEqual(await completed(), [0, 1, 2]);
});

Deno.test("they are restored although a strict handler of 0.10.0 has dropped them from the note", async () => {
  const { completed } = await upgraded([[
    ...FIRST_PAGE,
    step("mail [key 1]", 1, "id", { submitted: [mail(1, { step: ["mail [key 1]", 1, 1] })] }),
    checkpoint(2, { position: 2 }),
    POSTPONED,
  ]], pagesWithKeys);
  assert.deepEqual(await completed(), [0, 1, 2]);
});

Deno.test("jobs whose checkpoint was never stored, or was given up, are submitted only once", async () => {
  const second = batch(2, mail(1, { number: 2 }));
  for (const last of [[], [{ kind: "checkpoint", value: "null", final: true }]]) {
    const { completed } = await upgraded(
      [[...FIRST_PAGE, second, ...last, POSTPONED]],
      pagesWithKeys,
    );
    assert.deepEqual(await completed(), [0, 1, 2]);
  }
});

Deno.test("a step that resumes at its checkpoint loses no job to the number of a stored one", async () => {
  const stored = [batch(1, mail(0, { step: ["all", 1, 1] })), checkpoint(1, { submitted: [1] })];
  const { completed } = await upgraded(
    [[...stored, POSTPONED]],
    (ctx) => ctx.step("all", () => ctx.submit("mail", ctx.lastCheckpoint)),
  );
  assert.deepEqual(await completed(), [0, 1]);
});

Deno.test("a call that may repeat a stored one holds its job, until it is skipped or accepted", async () => {
  const welcome = (ctx: HandlerContext) =>
    ctx.step("welcome", () => ctx.submit("mail", 0), { key: 1 });
  for (const isAnother of [false, true]) {
    const { held, accept, code, completed } = await upgraded(
      [[...FIRST_PAGE, POSTPONED]],
      (ctx) => (ctx.lastCheckpoint, welcome(ctx)),
    );
    await held(/ctx\.submit\("mail"\) may repeat a job/, "submitted:mail");
    if (isAnother) await accept();
    else code.run = (ctx) => ctx.lastCheckpoint ?? welcome(ctx);
    assert.deepEqual(await completed(), isAnother ? [0, 0] : [0]);
  }
});

Deno.test("a call in a stored one's place with another payload holds its job", async () => {
  const { held } = await upgraded([[...FIRST_PAGE, POSTPONED]], (ctx) => ctx.submit("mail", "now"));
  await held(/may repeat a job/, "submitted:mail");
});

Deno.test("a loop that repeats a step's name finishes after one accepted change", async () => {
  for (const end of [GO, POSTPONED]) {
    const sent: string[] = [];
    const { job, held, accept, completed } = await upgraded(
      [[step("send", 1, "a"), step("send", 2, "b"), end], "go"],
      async (ctx) => {
        const hasKeys = ctx.patched("keys");
        const results = [];
        for (const user of "abc") {
          const send = () => (sent.push(user), user);
          results.push(await ctx.step("send", send, hasKeys ? { key: user } : {}));
          if (user === "b") await ctx.waitFor("go");
        }
        return results;
      },
    );
    await held(/the step "send" is used a second time/, "repeated:send");
    await accept();
    await completed();
    assert.deepEqual([sent, (await job.get()).result], [["c"], ["a", "b", "c"]]);
  }
});

Deno.test("a gap in the turns of a repeated name holds its job, and can't be accepted", async () => {
  for (const turns of [[2], [2, 3], [1, 3]]) {
    const sent: string[] = [];
    const { held, accept } = await upgraded(
      [[...turns.map((turn) => step("send", turn, turn, { nested: true })), POSTPONED]],
      (ctx) =>
        ctx.step("all", async () => {
          for (const user of "abc") await ctx.step("send", () => sent.push(user)).catch(() => {});
        }),
    );
    await held(/"send" was used again without a key after it had failed/);
    await assert.rejects(accept(), { status: 409 });
    assert.deepEqual(sent, []);
  }
});

Deno.test("keys that are added without ctx.patched hold the job before any step runs again", async () => {
  const sent: string[] = [];
  const { held } = await upgraded(
    [[step("send", 1, "a"), GO], "go"],
    (ctx) => ctx.step("send", () => sent.push("a"), { key: "a" }),
  );
  await held(/"send" is stored without a key, but now has one/, "step:send");
  assert.deepEqual(sent, []);
});

Deno.test("steps without keys after a checkpoint finish once the handler ignores its checkpoint", async () => {
  const loop = { repeated: ["step:send"], besideWait: false, hasWork: true, base: "null" };
  const stored = [
    step("send", 1, 0),
    batch(1, mail(0, { number: 1 })),
    checkpoint(1, { position: 1, submitted: [1] }),
    step("send", 2, 1),
    batch(2, mail(1, { number: 2 })),
    checkpoint(2, { position: 3, ...loop, submitted: [1, 2] }),
  ];
  for (const last of [[], [{ kind: "checkpoint", value: "null", final: true }]]) {
    const sent: number[] = [];
    const from = async (ctx: HandlerContext, first: unknown) => {
      for (let page = Number(first ?? 0); page < 4; page++) {
        if (page === 2) await ctx.waitFor("go");
        await ctx.step("send", () => sent.push(page));
        await ctx.submit("mail", page);
        await ctx.checkpoint(page + 1);
        if (page === 2) await ctx.sleep("1m");
      }
    };
    const { held, accept, code, completed } = await upgraded(
      [[...stored, ...last, GO], "go"],
      (ctx) => from(ctx, ctx.lastCheckpoint),
    );
    await held(/comes after the handler has read its checkpoint.*without reading its checkpoint/);
    await assert.rejects(accept(), { status: 409 });
    code.run = (ctx) => from(ctx, 0);
    await held(/is used a second time/, "repeated:send");
    await accept();
    assert.deepEqual([await completed(), sent], [[0, 1, 2, 3], [2, 3]]);
  }
});

class Declined extends Error {
  override name = "Declined";
}
const DECLINED = step("pay", 1, null, {
  error: { name: "Declined", message: "no", details: { classes: "Declined" } },
  retryable: true,
  position: 0,
});
const pay = (ctx: HandlerContext) => ctx.step("pay", () => Promise.reject(new Declined("no")));

Deno.test("a catch with instanceof holds its job, which finishes when it tests the name", async () => {
  const order = (isDeclined: (error: Error) => boolean): Run => async (ctx) => {
    const way = await pay(ctx).catch((error) => isDeclined(error) ? "remind" : "cancel");
    await ctx.step("note", () => assert.fail("it runs again"));
    await ctx.waitFor("go");
    return way;
  };
  const noted = [DECLINED, step("note", 1, 1)];
  const histories = [[[...noted, GO], "go"], [[...noted, POSTPONED], "go"]];
  for (const history of histories) {
    const { job, held, code, completed } = await upgraded(
      history,
      order((error) => error instanceof Declined),
    );
    await held(/instanceof.*`error\.name`/, "class:pay");
    code.run = order(({ name }) => name === "Declined");
    await completed();
    assert.equal((await job.get()).result, "remind");
  }
});

Deno.test("so does an error that such a job stores after the upgrade, before a step acts on its class", async () => {
  const ways: string[] = [];
  const { held } = await upgraded([[GO], "go"], async (ctx) => {
    await ctx.waitFor("go");
    const error: unknown = await pay(ctx).catch((error) => error);
    await ctx.sleep("1s");
    await ctx.step("act", () => ways.push(error instanceof Declined ? "remind" : "cancel"));
  });
  await held(/instanceof/, "class:pay");
  assert.deepEqual(ways, []);
});

Deno.test("the change can be accepted, as for a handler that was strict", async () => {
  const { job, held, accept, completed } = await upgraded([[DECLINED, GO], "go"], async (ctx) => {
    const isDeclined = await pay(ctx).catch((error) => error instanceof Declined);
    await ctx.waitFor("go");
    return isDeclined;
  });
  await held(/instanceof/, "class:pay");
  await accept();
  await completed();
  assert.equal((await job.get()).result, false);
});

Deno.test("a test that every handler got the same answer to holds no job, nor does logging or rethrowing", async () => {
  const history = [[DECLINED, GO], "go"];
  const { after } = await upgraded(history, async (ctx) => {
    const error: unknown = await pay(ctx).catch((error) => error);
    // The console of Node.js tests for `Object`, and most loggers for `Error`.
    const answers = [Error, Object, TypeError, class Late extends Error {}, Promise]
      .map((one) => error instanceof one);
    await ctx.waitFor("go");
    return [...answers, new Declined() instanceof Declined, new Error() instanceof Declined];
  });
  const ended = await after("1ms");
  assert.equal(ended.error, null);
  assert.deepEqual(ended.result, [true, true, false, false, false, true, false]);

  const other = await upgraded(history, async (ctx) => {
    const error = await pay(ctx).catch((error) => error);
    await ctx.waitFor("go");
    ctx.log(error, inspect(error));
    throw new Error("gave up", { cause: error });
  });
  const { state, error } = await other.after("5m");
  assert.deepEqual([state, error?.cause?.name], ["failed", "Declined"]);
});

Deno.test("nor does an error that is stored as a value, or thrown again by a step", async () => {
  const uses: Record<string, (ctx: HandlerContext, error: unknown) => unknown> = {
    result: (_ctx, error) => ({ error }),
    step: (ctx, error) => ctx.step("note", () => ({ error })),
    payload: (ctx, error) => ctx.submit("mail", { error }),
    child: (ctx, error) => ctx.call("mail", { error }),
    status: (ctx, error) => ctx.status({ error }),
    thrown: (ctx, error) =>
      ctx.step("again", () => Promise.reject(error), { retry: { attempts: 1 } }).catch(() => {}),
  };
  const held = [];
  for (const [name, use] of Object.entries(uses)) {
    const { after } = await upgraded([[DECLINED, GO], "go"], async (ctx) => {
      const error = await pay(ctx).catch((error) => error);
      await ctx.waitFor("go");
      return await use(ctx, error);
    });
    const { state, error } = await after("1ms");
    if (state !== "completed") held.push(`${name}: ${error?.message}`);
  }
  assert.deepEqual(held, []);
});

const MOMENT = { kind: "sleep", name: "sleep", turn: 1, delayMs: 1 };
const RACES = waiting(0, [signal("vote"), MOMENT]);
const inFunction = (ctx: HandlerContext) => (async () => await ctx.waitFor("vote"))();
const inAll = (ctx: HandlerContext) => Promise.all([ctx.waitFor("vote")]);

/** Its first wait for a vote loses a race. */
function poll(racer: (ctx: HandlerContext) => Promise<unknown>, then: Run = secondVote): Run {
  return async (ctx) => {
    await Promise.race([racer(ctx), ctx.sleep(1)]);
    await ctx.waitFor("go");
    return await then(ctx);
  };
}

function secondVote(ctx: HandlerContext): Promise<unknown> {
  return ctx.waitFor("vote", { timeout: "1h" });
}

Deno.test("a signal that the loser of a race takes holds its job until it is sent again", async () => {
  const hasLost = [[RACES], [waiting(1, [signal("go")], ["signal:1:vote"])]];
  const cases = [[hasLost, inFunction], [[[RACES]], inFunction], [[[RACES]], inAll]] as const;
  for (const [history, racer] of cases) {
    const { job, after, held, accept, completed } = await upgraded(history, poll(racer));
    await job.signal("vote", "first");
    await after("1s");
    await job.signal("go");
    await held(/"vote" went to an earlier waitFor.*send the signal again/, "taken:signal:1:vote");
    await job.signal("vote", "again");
    await accept();
    await completed();
    assert.equal((await job.get()).result, "again");
  }
});

Deno.test("so it does before the job continues as new without that signal", async () => {
  const { job, after, held } = await upgraded(
    [[RACES]],
    poll(inFunction, (ctx) => ctx.continueAsNew(null)),
  );
  await job.signal("vote");
  await after("1s");
  await job.signal("go");
  await held(/"vote" went to an earlier waitFor/, "taken:signal:1:vote");
});

Deno.test("a loser that takes no signal holds nothing", async () => {
  const { job, after, completed } = await upgraded([[RACES], "go"], poll(inFunction));
  await after("1s");
  await job.signal("vote", "first");
  await completed();
  assert.equal((await job.get()).result, "first");
});

Deno.test("a wait that is stored as lost, but whose race can't be seen, holds its job before it takes a signal", async () => {
  const history = [[RACES], [waiting(1, [signal("go")])], "vote", "go"];
  const { job, held, code, completed } = await upgraded(history, poll(inAll));
  await held(/the signal "vote" had lost a race/, "lost:vote");
  code.run = poll((ctx) => ctx.waitFor("vote"));
  await completed();
  assert.equal((await job.get()).result, "vote");
});

Deno.test("a lost sleep holds its job only if code follows it, and a loser may be awaited again", async () => {
  const limit = { kind: "sleep", name: "sleep", turn: 1, delayMs: 60_000 };
  const history = [
    [waiting(0, [signal("vote"), limit])],
    "vote",
    [waiting(1, [signal("go")])],
    "go",
  ];
  const racing = (follow: (sleep: Promise<void>) => Promise<unknown>): Run => async (ctx) => {
    const racers = [inFunction(ctx), follow(ctx.sleep("1m"))];
    await Promise.race(racers);
    await ctx.waitFor("go");
    await racers[1];
  };
  await (await upgraded(history, racing((sleep) => sleep))).completed();
  const { held } = await upgraded(history, racing((sleep) => sleep.then(() => assert.fail())));
  await held(/the sleep "sleep" had lost a race/, "lost:sleep");

  const again = await upgraded(
    [[RACES], [waiting(1, [signal("go")])], "go", "vote"],
    async (ctx) => {
      const vote = ctx.waitFor("vote");
      await Promise.race([vote, ctx.sleep(1)]);
      await ctx.waitFor("go");
      return await vote;
    },
  );
  await again.completed();
});

Deno.test("a signal that was passed on from the loser of a race holds its job, and can be sent again", async () => {
  const { job, held, accept, completed } = await upgraded([
    [waiting(0, [signal("vote"), { kind: "sleep", name: "sleep", turn: 1, delayMs: 1 }])],
    [waiting(1, [signal("open")], ["signal:1:vote"])],
    "vote",
    [waiting(2, [], ["signal:1:open"])],
    "open",
    [step("count", 1, "vote", { position: 3 }), waiting(3, [signal("go")])],
    "go",
  ], async (ctx) => {
    await Promise.race([(async () => await ctx.waitFor("vote"))(), ctx.sleep(1)]);
    await ctx.waitFor("open");
    await ctx.waitFor("vote");
    const count = await ctx.step("count", () => "again");
    await ctx.waitFor("go");
    return count;
  });
  await held(/"vote" went to an earlier waitFor/, "taken:signal:1:vote");
  await accept();
  await held(/without having come to the step "count"/, "step:count");
  await accept();
  await job.signal("vote", "vote");
  await completed();
  assert.equal((await job.get()).result, "vote");
});

Deno.test("a loop that waits after its first round may also repeat its step's name", async () => {
  const { job, held, accept, completed } = await upgraded(
    [[step("send", 1, "a"), GO], "go"],
    async (ctx) => {
      const first = await ctx.step("send", () => "again");
      await ctx.waitFor("go");
      return [first, await ctx.step("send", () => "b")];
    },
  );
  await held(/is used a second time/, "repeated:send");
  await accept();
  await completed();
  assert.deepEqual((await job.get()).result, ["a", "b"]);
});

Deno.test("nobody can accept a repeated name for a job that was begun under the rules", async () => {
  for (const waits of [false, true]) {
    const [users, paid] = [["b", "a"], [] as string[]];
    const { after, accept } = await upgraded([], async (ctx) => {
      if (waits) await ctx.sleep("1ms");
      for (const user of users) await ctx.step("pay", () => paid.push(user));
    });
    const { error } = await after("1s");
    assert.match(error!.message, /"pay" is used a second time: give it the option `key`[^.]*$/);
    users.reverse();
    await assert.rejects(accept(), { status: 409 });
    await after("1h");
    assert.deepEqual(paid, ["b"]);
  }
});

Deno.test("each repeated name needs an acceptance, and nested steps then keep their turns", async () => {
  const first = [
    step("inner", 1, "a", { nested: true }),
    step("outer", 1, "a", { inner: [["inner", 1]] }),
  ];
  const { job, held, accept, completed } = await upgraded(
    [[...first, step("inner", 2, "b"), POSTPONED]],
    async (ctx) => [
      await ctx.step("outer", () => ctx.step("inner", () => "again")),
      await ctx.step("inner", () => "again"),
      await ctx.step("outer", () => ctx.step("inner", () => "c")),
    ],
  );
  for (const name of ["inner", "outer"]) {
    await held(/is used a second time/, `repeated:${name}`);
    await accept();
  }
  await completed();
  assert.deepEqual((await job.get()).result, ["a", "b", "c"]);
});
