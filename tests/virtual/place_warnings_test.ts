/** What the logs say where `jobs.finishStartedFirst` doesn't help, or harms. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { commandNode } from "../support/command_node.ts";

type Run = (ctx: HandlerContext, payload: never) => unknown;

/** The default queue starts ten jobs a second, unless it is idle. */
function setup(
  main: Run,
  { isIdle = false, finishStartedFirst = true, rate = { limit: 10, per: "second", burst: 1 } } = {},
) {
  const warnings: string[] = [];
  const config = {
    jobs: { finishStartedFirst },
    queues: isIdle ? {} : { default: { rate } },
  };
  const node = commandNode({ main, upload: calls(3), leaf() {}, plain() {} }, config, {
    log(level, message, { event, handler } = {}) {
      if (level === "warn") warnings.push(`${event} ${handler}: ${message}`);
    },
  });
  const submit = (name: string, count: number, optionsOf = (_at: number) => ({})) =>
    node.client.submitMany(
      Array.from({ length: count }, (_, at) => ({ name, id: `${name}${at}`, ...optionsOf(at) })),
    );
  const lines = async (id: string) =>
    (await node.log(id)).filter((line) => line.includes("finishStartedFirst"));
  return { ...node, warnings, submit, lines };
}

function assertLines(lines: readonly string[], ...expected: readonly RegExp[]): void {
  assert.equal(lines.length, expected.length, lines.join("\n"));
  expected.forEach((pattern, at) => assert.match(lines[at]!, pattern));
}

const calls = (count: number): Run => async (ctx) => {
  for (let at = 0; at < count; at++) await ctx.call("leaf", null, { name: `c${at}` });
};
const sleeping: Run = (ctx) => ctx.sleep("61s");
const continuing: Run = (ctx, round: number | null) =>
  round === 3 ? undefined : ctx.continueAsNew((round ?? 0) + 1);

const TOO_MANY = /too few for its children.*fewer and larger jobs/;
const LAPSES: readonly [string, Run, number, RegExp, RegExp][] = [
  [
    "a large fan-out",
    (ctx) => ctx.callEach("leaf", Array(50).fill(null)),
    2,
    TOO_MANY,
    /^job.place-lapsed leaf: .*its caller had no starts/,
  ],
  [
    "a long sleep",
    sleeping,
    1,
    /waited for over a minute/,
    /^job.place-lapsed main: .*over a minute/,
  ],
  [
    "continueAsNew",
    continuing,
    20,
    /continued as new/,
    /^job.place-lapsed main: .*continued as new/,
  ],
];

for (const [name, main, count, inJob, inNode] of LAPSES) {
  Deno.test(`after ${name}, the job's log and the node's say once that the place is lost (place.KP6)`, async () => {
    const { submit, pass, lines, warnings } = setup(main);
    await submit("main", count);
    await pass("60s");
    await submit("plain", 40);
    await pass("1m");
    assertLines(await lines("main0"), inJob);
    assertLines(
      warnings,
      inNode,
      ...inJob === TOO_MANY ? [/^job.place-lapsed main: .*too few/] : [],
    );
  });
}

Deno.test("a workflow that only sleeps says once that it has used its starts (place.KP6)", async () => {
  const { submit, pass, lines, warnings } = setup(async (ctx) => {
    for (let key = 0; key < 53; key++) await ctx.sleep("6s", { key });
  });
  await submit("main", 1);
  await pass("295s");
  await submit("plain", 200);
  await pass("1m");
  assertLines(await lines("main0"), /has used its starts/);
  assertLines(
    warnings.filter((one) => one.startsWith("job.place-lapsed")),
    /main: .*used its starts/,
  );
});

Deno.test("workflows that one job calls are told how to get places of their own", async () => {
  const { client, submit, pass, lines, warnings } = setup((ctx) =>
    ctx.callEach("upload", Array(20).fill(null))
  );
  await submit("main", 1);
  await pass("1m");
  const [upload] = (await client.jobs({ name: "upload" })).jobs;
  const advice = /^job.place-lapsed .*one job calls share its starts.*submit them instead/;
  assertLines(await lines(upload!.id), /one job calls share its starts/);
  assertLines(warnings, advice, advice);
});

for (const upfront of [false, true]) {
  Deno.test(`the jobs of a large ${upfront ? "upfront " : ""}flow say that it has no place`, async () => {
    const { client, submit, pass, lines, warnings } = setup(() => {});
    await submit("plain", 20);
    const jobs = Array.from({ length: 51 }, (_, at) => (
      { key: `k${at}`, job: { name: "leaf" }, ...(upfront && { jobId: `k${at}` }) }
    ));
    await client.flows.submit({ jobs, upfront });
    await pass("1m");
    const [leaf] = (await client.jobs({ name: "leaf" })).jobs;
    assertLines(await lines(leaf!.id), /more than 50 jobs/);
    assertLines(warnings, /^job.place-lapsed leaf: .*more than 50 jobs/);
  });
}

/** The parents of each job, by its number. */
const SHAPES: readonly [string, number, (at: number) => number[], boolean][] = [
  ["ten chains", 30, (at) => at % 3 === 0 ? [] : [at - 1], true],
  ["ten chains after one job", 31, (at) => at === 0 ? [] : [at % 3 === 1 ? 0 : at - 1], true],
  ["two chains", 30, (at) => at < 2 ? [] : [at - 2], false],
  ["one chain", 30, (at) => at === 0 ? [] : [at - 1], false],
  ["a fan-out", 30, (at) => at === 0 ? [] : [0], false],
  ["a fan-in", 30, (at) => at < 29 ? [] : [...Array(29).keys()], false],
];

for (const [shape, length, parentsOf, isReported] of SHAPES) {
  for (const upfront of [false, true]) {
    Deno.test(`${upfront ? "an upfront" : "a"} flow of ${shape} ${isReported ? "is" : "isn't"} said to advance in step`, async () => {
      for (const limit of [1, 20, Infinity]) {
        const isIdle = limit === Infinity;
        const { client, pass, warnings } = setup(() => {}, { isIdle });
        if (!isIdle) await client.queues.put("slow", { rate: { limit, per: "second", burst: 1 } });
        const jobs = Array.from({ length }, (_, at) => ({
          key: `k${at}`,
          job: { name: "leaf", queue: "slow" },
          dependsOn: parentsOf(at).map((parent) => `k${parent}`),
          ...upfront && { jobId: `k${at}` },
        }));
        await client.flows.submit({ id: "all", jobs, upfront });
        await pass("1m");
        const line = /^job.place-lapsed leaf: .*the flow all.*a flow of its own/;
        assertLines(warnings, ...isReported && !isIdle ? [line] : []);
      }
    });
  }
}

for (const [keys, count] of [[2, 24], [8, 8], [24, 24]] as const) {
  Deno.test(`the turns of ${keys} keys ${keys > 2 ? "are" : "aren't"} reported`, async () => {
    const { submit, pass, warnings } = setup(calls(3));
    await submit("main", count, (at) => ({ concurrencyKey: `user${at % keys}` }));
    await pass("1m");
    const line = /^job.place-among-keys .*without a concurrencyKey.*But keep the keys if/;
    assertLines(warnings, ...keys > 2 ? [line, line] : []);
  });
}

Deno.test("a plain job that workflows overtake is reported once, unless it has a priority", async () => {
  for (const priority of [0, 1]) {
    const { submit, pass, warnings } = setup(calls(3));
    await submit("main", 10);
    await pass("100ms");
    await submit("plain", 5, () => ({ priority }));
    await pass("1m");
    assertLines(
      warnings,
      ...priority ? [] : [/^job.overtaken plain: .*a higher priority than theirs, or a queue/],
    );
  }
});

for (const options of [{}, { expires: "2s" }]) {
  Deno.test(`a job with ${JSON.stringify(options)} behind children that follow their workflow's priority is reported`, async () => {
    const { submit, pass, warnings } = setup(calls(3));
    await submit("main", 10, () => ({ priority: 5 }));
    await pass("100ms");
    await submit("plain", 1, () => ({ priority: 3, ...options }));
    await pass("1m");
    assertLines(warnings, /^job.overtaken plain: /);
  });
}

Deno.test("a schedule's run that workflows overtake is reported, also if it is a workflow", async () => {
  const { client, submit, pass, warnings } = setup(calls(3));
  await submit("main", 12);
  await client.schedules.put("tick", { every: "4s", job: { name: "upload" } });
  await pass("30s");
  assertLines(warnings, /^job.overtaken upload: this run of the schedule tick.*miss its times/);
});

for (const options of [{ expires: "2s" }, { sla: { cancelAfter: "2s" } }]) {
  Deno.test(`a job that ${JSON.stringify(options)} ends behind places is reported`, async () => {
    for (const name of ["main", "leaf"]) {
      const { submit, pass, warnings } = setup(calls(15));
      await submit(name, name === "main" ? 10 : 100);
      await pass("200ms");
      await submit("plain", 1, () => options);
      await pass("1m");
      assertLines(
        warnings.filter((one) => !one.startsWith("job.deadline-exceeded")),
        ...name === "main" ? [/^job.overtaken plain: .*cancelled with Job/] : [],
      );
    }
  });
}

for (const isIdle of [false, true]) {
  Deno.test(`a retry before the first call is ${isIdle ? "no matter on an idle node" : "reported"}`, async () => {
    const { submit, pass, lines } = setup((ctx) => {
      if (ctx.attempt === 1) throw new Error("as planned");
      return ctx.call("leaf");
    }, { isIdle });
    await submit("main", 1);
    if (!isIdle) await submit("plain", 100);
    await pass("1m");
    assertLines(await lines("main0"), ...isIdle ? [] : [/before its first call or wait/]);
  });
}

for (const isIdle of [false, true]) {
  Deno.test(`the retry of a job of steps is ${isIdle ? "no matter on an idle node" : "reported"}, unlike a plain one`, async () => {
    for (const inStep of [false, true]) {
      const { submit, pass, lines } = setup(async (ctx) => {
        const work = () => {
          if (ctx.attempt === 1) throw new Error("as planned");
        };
        await (inStep ? ctx.step("work", work) : work());
      }, { isIdle });
      await submit("main", 1);
      if (!isIdle) await submit("plain", 100);
      await pass("1m");
      assertLines(await lines("main0"), ...inStep && !isIdle ? [/a retry of its own/] : []);
    }
  });
}

Deno.test("a fan-out's item without a place isn't advised to retry its step", async () => {
  const { submit, pass, warnings } = setup((ctx, isParent: boolean | null) =>
    isParent ? ctx.callEach("main", Array(50).fill(false)) : ctx.step("work", () => {
      if (ctx.attempt === 1) throw new Error("as planned");
    })
  );
  await submit("main", 1, () => ({ payload: true }));
  await pass("4s");
  await submit("plain", 100);
  await pass("1m");
  assert.deepEqual(warnings.filter((line) => line.includes("a retry of its own")), []);
});

Deno.test("a chain of ctx.submit that waits for no other work gets no warning", async () => {
  const { submit, pass, warnings } = setup((ctx, page: number | null) => {
    if ((page ?? 1) < 5) ctx.submit("main", (page ?? 1) + 1);
  }, { rate: { limit: 30, per: "minute", burst: 1 } });
  await submit("main", 1);
  await pass("1m");
  assertLines(warnings);
});

for (const stages of [2, 3]) {
  Deno.test(`${stages} jobs in a chain of ctx.submit ${stages > 2 ? "are" : "aren't"} reported`, async () => {
    for (const isIdle of [false, true]) {
      const { submit, pass, warnings } = setup((ctx, stage: number | null) => {
        if ((stage ?? 1) < stages) ctx.submit("main", (stage ?? 1) + 1);
      }, { isIdle });
      await submit("main", 30);
      await pass("1m");
      const line = /^job.place-lapsed main: .*from ctx.submit is new work.*with ctx.call/;
      assertLines(warnings, ...stages > 2 && !isIdle ? [line] : []);
    }
  });
}

for (const priority of [0, 3]) {
  Deno.test(`on an idle node, a large fan-out with priority ${priority} says ${priority ? "that its items lack it" : "nothing"}`, async () => {
    const { submit, pass, lines } = setup(LAPSES[0]![1], { isIdle: true });
    await submit("main", 1, () => ({ priority }));
    await pass("1m");
    assertLines(await lines("main0"), ...priority ? [/children don't get its priority 3/] : []);
  });
}

Deno.test("a workflow in a flow is told that it has only its part of the starts", async () => {
  const { client, submit, pass, lines } = setup(calls(4));
  const jobs = Array.from({ length: 10 }, (_, at) => (
    { key: `k${at}`, job: { name: at ? "leaf" : "main" }, dependsOn: at ? [`k${at - 1}`] : [] }
  ));
  await client.flows.submit({ id: "f", jobs });
  await submit("plain", 100);
  await pass("1m");
  assertLines(await lines("f/k0"), /its part of its flow's starts/);
});

Deno.test("a backlog of small workflows gets no warning", async () => {
  const { submit, pass, lines, warnings } = setup(calls(3));
  await submit("main", 30);
  await pass("1m");
  assertLines([...warnings, ...await lines("main0"), ...await lines("main29")]);
});

Deno.test("a fan-out that waits only for itself isn't in the node's log", async () => {
  const { submit, pass, warnings } = setup(LAPSES[0]![1]);
  await submit("main", 1);
  await pass("1m");
  assertLines(warnings);
});

for (const options of [{ isIdle: true }, { finishStartedFirst: false }]) {
  Deno.test(`with ${JSON.stringify(options)}, long sleeps and loops get no warning`, async () => {
    for (const main of [sleeping, continuing]) {
      const { submit, pass, lines, warnings } = setup(main, options);
      await submit("main", 20);
      await pass("2m");
      assertLines([...warnings, ...await lines("main19")]);
    }
  });
}
