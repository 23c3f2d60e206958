import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { allLoaded, executorSuite, hostPids, withExecutor } from "../support/executor_harness.ts";
import { eventually, HANGS_AFTER_MS } from "../support/eventually.ts";
import { IS_LINUX } from "../../tools/programs.ts";

const value = (outcome: { kind: string; result?: string }) => {
  assert.equal(outcome.kind, "ok", JSON.stringify(outcome));
  return JSON.parse(outcome.result ?? "");
};

executorSuite("an executor", {
  "module handlers run in sandboxes with the facts of their attempt": async (
    { run, executor, problems, strays },
  ) => {
    assert.deepEqual(problems, []);
    const good = executor.handlers().find(({ name }) => name === "good");
    assert.deepEqual(good, {
      name: "good",
      kind: "module",
      isolation: "worker",
      timeoutMs: null,
      file: "good.ts",
      graceMs: 300_000,
      retry: { attempts: 7 },
    });
    const key = { jobId: "job-x", attempt: 3, token: "t" };
    const facts = value(
      await run("good", { act: "facts" }, {
        key,
        maxAttempts: 4,
        spentBefore: 1,
        fence: 9,
        scheduledForMs: 1_000,
        checkpoint: '{"at":1}',
      }),
    );
    assert.deepEqual({ ...facts, startedAt: 0 }, {
      jobId: "job-x",
      name: "good",
      attempt: 3,
      maxAttempts: 8,
      isLastAttempt: false,
      idempotencyKey: "job-x",
      fence: 9,
      scheduledFor: "1970-01-01T00:00:01.000Z",
      lastCheckpoint: { at: 1 },
      startedAt: 0,
    });
    const thrown = await run("good", { act: "subclass" });
    assert.deepEqual(thrown.kind === "error" && thrown.error.bases, [
      "CardDeclined",
      "PaymentError",
    ]);
    assert.equal((await run("nobody", null)).kind, "unknown-handler");
    assert.deepEqual(strays, []);
  },

  "steps, checkpoint, progress and logs are reported; stored steps are not run again": async (
    { run, steps, checkpoints, progress, logs },
  ) => {
    const stored = new Map([["s0", '"1:1"']]);
    const key = { jobId: "job-s", attempt: 2, token: "t" };
    const result = value(await run("good", { act: "steps", n: 3 }, { key, steps: stored }));
    assert.deepEqual(result.stepped, ["1:1", "2:1", "2:2"]);
    assert.deepEqual(result.checkpoint, { ran: 2 });
    assert.deepEqual(steps.map(({ name, result }) => [name, result]), [
      ["s1", '"2:1"'],
      ["s2", '"2:2"'],
    ]);
    assert.deepEqual(checkpoints, ['{"ran":2}']);
    assert.deepEqual(progress, [50]);
    assert.deepEqual(logs, ['ran 2 {"stepped":["1:1","2:1","2:2"]}', "to the console"]);
  },

  "errors say whether and when to retry": async ({ run }) => {
    const soft = await run("good", { act: "soft-fail" });
    assert.equal(soft.kind, "error");
    if (soft.kind !== "error") return;
    assert.deepEqual([soft.error.name, soft.retryable, soft.retryAfterMs], ["Later", true, 90_000]);
    assert.deepEqual(soft.retry, { attempts: 7 }, "its handler's rules, for jobs without any");
    const hard = await run("good", { act: "hard-fail" });
    assert.equal(hard.kind === "error" && hard.retryable, false);
  },

  "permissions are exactly the declared ones": async ({ run }) => {
    assert.equal(value(await run("reader", null)).home, Deno.env.get("HOME") ?? null);
  },

  "an attempt never starts before its time, nor after an abort that came first": async (
    { run, executor },
  ) => {
    const dueAt = Date.now() + 60;
    const many = Array.from(
      { length: 50 },
      () => run("good", { act: "facts" }, { notBeforeMs: dueAt }),
    );
    for (const outcome of await Promise.all(many)) assert.ok(value(outcome).startedAt >= dueAt);
    const key = { jobId: "j", attempt: 1, token: "later" };
    const aborted = run("good", { act: "facts" }, { key, notBeforeMs: Date.now() + 60_000 });
    executor.abort("later", "cancelled");
    assert.equal((await aborted).kind, "cancelled");
    const now = run("good", { act: "steps", n: 1 }, { key: { ...key, token: "now" } });
    executor.abort("now", "drain");
    assert.equal((await now).kind, "interrupted");
    executor.abort("never heard of", "cancelled");
  },

  "hosts ignore signals that are meant for the node": IS_LINUX && (async ({ run }) => {
    const before = await hostPids();
    for (const pid of before) {
      // A reserve host may still be starting. SIGHUP, the lowest bit, is the last signal that it begins to catch.
      await eventually(
        async () =>
          /^SigCgt:.*[13579bdf]$/m.exec(await Deno.readTextFile(`/proc/${pid}/status`)) ??
            undefined,
        { what: `host ${pid} to catch signals` },
      );
    }
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
      for (const pid of before) Deno.kill(pid, signal);
    }
    assert.equal((await run("good", { act: "sleep", ms: 50 })).kind, "ok");
    // A reserve host may be added at any time.
    assert.deepEqual((await hostPids()).filter((pid) => before.includes(pid)), before);
  }),

  "a handler that obeys its signal ends at once; one that does not is terminated": async (
    { run, begin, executor },
  ) => {
    const heeding = await run("good", { act: "signal" }, { timeoutMs: 100 });
    assert.equal(heeding.kind, "timeout");
    const deaf = await begin("hostile", { act: "async-loop" }, { timeoutMs: null });
    executor.abort(deaf.token, "cancelled");
    assert.equal((await deaf.outcome).kind, "cancelled");
  },

  "every attempt ends exactly once, whenever it is aborted (executor.E1)": async (
    { run, executor, strays },
  ) => {
    const ends = new Map<string, number>();
    const all = Array.from({ length: 400 }, async (_, at) => {
      const token = `storm-${at}`;
      const outcome = run("good", { act: at % 3 === 0 ? "noop" : "sleep", ms: at % 7 }, {
        key: { jobId: token, attempt: 1, token },
        notBeforeMs: Date.now() + at % 5,
        exclusive: at % 50 === 0,
      });
      if (at % 2 === 0) setTimeout(() => executor.abort(token, "cancelled"), at % 11);
      const { kind } = await outcome;
      ends.set(kind, (ends.get(kind) ?? 0) + 1);
    });
    await Promise.all(all);
    assert.deepEqual(strays, []);
    assert.deepEqual([...ends.keys()].filter((kind) => kind !== "ok" && kind !== "cancelled"), []);
    assert.ok((ends.get("ok") ?? 0) >= 200);
  },

  // These come last, because failures are recorded for their handler.
  "attempts in a host that is killed are lost, once, and others go on": async (
    { run, begin, strays },
  ) => {
    const inside = await Promise.all(
      Array.from({ length: 6 }, () => begin("good", { act: "sleep", ms: HANGS_AFTER_MS })),
    );
    for (const pid of await hostPids()) Deno.kill(pid, "SIGKILL");
    for (const { outcome } of inside) assert.equal((await outcome).kind, "lost");
    assert.equal((await run("good", { act: "noop" })).kind, "ok");
    assert.deepEqual(strays, []);
  },

  "everything that a handler prints is logged, also when it is terminated while it blocks": async (
    { run, logs },
  ) => {
    assert.deepEqual(value(await run("good", { act: "print" })), { tags: ["x"] });
    const table = logs.splice(0, 5);
    assert.match(table.join("\n"), /index.* a .*\n.*\n.* 0 .* 1 /);
    assert.deepEqual(logs.splice(0), ["by process", "é😀", "by descriptor", "by Deno"]);
    assert.equal((await run("good", { act: "hang" }, { timeoutMs: 200 })).kind, "timeout");
    assert.deepEqual(logs, ["round 1", "round 2"]);
  },
});

Deno.test("an executor without sandboxes lists the handlers and runs none", async () => {
  await withExecutor({ sandboxes: 0 }, async ({ run, executor, problems }) => {
    assert.deepEqual(problems, []);
    assert.ok(executor.handlers().some(({ name }) => name === "good"));
    for (const name of ["good", "noop"]) {
      const outcome = await run(name, null);
      assert.deepEqual([outcome.kind, "begun" in outcome && outcome.begun], ["interrupted", false]);
    }
  });
});

Deno.test("permissions are reduced by the cap", async () => {
  await withExecutor({ permissionsCap: { env: ["OTHER"] } }, async ({ run }) => {
    const capped = await run("reader", null);
    assert.equal(capped.kind === "error" && capped.error.name, "NotCapable");
  });
});

Deno.test("bad files are problems and do not disturb the others; reload sees new code", async () => {
  const dir = await Deno.makeTempDir({ prefix: "orrery-handlers-" });
  const write = async (files: Record<string, string>) => {
    for (const [file, text] of Object.entries(files)) {
      await Deno.mkdir(`${dir}/${file}`.replace(/\/[^/]*$/, ""), { recursive: true });
      await Deno.writeTextFile(`${dir}/${file}`, text);
    }
  };
  await write({
    "a.ts": `export default { name: "a", run: () => 1 };`,
    "sub/b.js": `import { two } from "./_two.mjs"; export default { name: "b", run: () => two };`,
    "sub/_two.mjs": `export const two = 2;`,
    "a_test.ts": `throw new Error("not a handler");`,
    "inline.ts": `export default { name: "inl", isolation: "inline", run: () => Deno.pid };`,
    "bad/dup.ts": `export default { name: "b", run() {} };`,
    "bad/exit.ts": `Deno.exit(1); export default { name: "exit", run() {} };`,
    "bad/hang.ts": `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      export default { name: "hang", run() {} };`,
    "bad/fields.ts": `export default { name: 7, timeout: -1, permissions: { moon: true }, x: 1 };`,
    "bad/noop.ts": `export default { name: "noop", run() {} };`,
    "bad/none.ts": `export const x = 1;`,
    "bad/syntax.ts": `export default {`,
    "bad/reads.ts": `Deno.readTextFileSync("${dir}/a.ts"); export default { name: "r", run() {} };`,
    "bad/memory.ts": `const all = []; for (;;) all.push(new Array(1000).fill(1.5));`,
  });
  try {
    await withExecutor({ handlersDir: dir, heapMiB: 64 }, async ({ run, executor, problems }) => {
      const files = problems.map(({ file }) => file);
      // Files are read in the order of their paths, so `bad/dup.ts` gets the name and `sub/b.js` comes second.
      assert.deepEqual(files, [
        "bad/exit.ts",
        "bad/fields.ts",
        "bad/hang.ts",
        "bad/memory.ts",
        "bad/none.ts",
        "bad/noop.ts",
        "bad/reads.ts",
        "bad/syntax.ts",
        "sub/b.js",
      ]);
      const of = (file: string) => problems.find((one) => one.file === file)?.problem ?? "";
      assert.match(of("bad/fields.ts"), /`name`.*`run`.*`timeout`.*`moon`.*`x`/);
      assert.match(of("bad/reads.ts"), /NotCapable.*move the code into `run`/);
      assert.match(of("bad/memory.ts"), /memory/);
      assert.match(of("bad/hang.ts"), /did not finish/);
      assert.equal(value(await run("a", null)), 1);
      assert.equal(value(await run("inl", null)), Deno.pid);
      await Deno.remove(`${dir}/bad`, { recursive: true });
      const old = run("a", null);
      await write({
        "a.ts": `export default { name: "a", run: () => "new" };`,
        "sub/_two.mjs": `export const two = "two";`,
      });
      const reloaded = await allLoaded(executor);
      assert.deepEqual(reloaded.problems, []);
      assert.equal(value(await old), 1);
      assert.equal(value(await run("a", null)), "new");
      assert.equal(value(await run("b", null)), "two");
      assert.equal(executor.knows("b"), true);
      assert.equal(executor.knows("exit"), false);
    });
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});

Deno.test("inline files are refused under a cap unless the operator names them", async () => {
  const dir = await Deno.makeTempDir({ prefix: "orrery-handlers-" });
  await Deno.writeTextFile(
    `${dir}/i.ts`,
    `export default { name: "i", isolation: "inline", run: () => 1 };`,
  );
  try {
    await withExecutor({ handlersDir: dir, permissionsCap: {} }, ({ problems, executor }) => {
      assert.match(problems[0]?.problem ?? "", /handlers\.inline/);
      assert.equal(executor.knows("i"), false);
      return Promise.resolve();
    });
    await withExecutor(
      { handlersDir: dir, permissionsCap: {}, inlineAllowed: ["i"] },
      async ({ run }) => assert.equal(value(await run("i", null)), 1),
    );
  } finally {
    await Deno.remove(dir, { recursive: true });
  }
});

Deno.test("a folder that does not exist is a problem, not a failure", async () => {
  await withExecutor({ handlersDir: "/nowhere/at/all" }, async ({ problems, run }) => {
    assert.equal(problems.length, 1);
    assert.equal((await run("noop", null)).kind, "ok");
  });
});

Deno.test("close ends running attempts as interrupted, and later ones, too", async () => {
  let late: Promise<{ kind: string }> | undefined;
  let running: Promise<{ kind: string }>[] = [];
  await withExecutor({}, async ({ run, begin, executor }) => {
    running = [
      (await begin("good", { act: "sleep", ms: HANGS_AFTER_MS })).outcome,
      run("sleep", { ms: HANGS_AFTER_MS }),
      run("good", { act: "noop" }, { notBeforeMs: Date.now() + HANGS_AFTER_MS }),
    ];
    await run("good", { act: "noop" });
    await executor.close();
    late = run("good", { act: "noop" });
    for (const outcome of await Promise.all(running)) assert.equal(outcome.kind, "interrupted");
    assert.equal((await late).kind, "interrupted");
  });
});

Deno.test("the example handlers work as documented", async () => {
  const handlersDir = fileURLToPath(new URL("../../examples/handlers", import.meta.url));
  await withExecutor({ handlersDir }, async ({ run, problems, steps, checkpoints }) => {
    assert.deepEqual(problems, []);
    assert.deepEqual(value(await run("hello", { to: "you" })), { greeting: "Hello, you!" });
    const invoice = value(await run("send-invoice", { customer: "c", cents: 5 }));
    assert.match(invoice.charge, /^charge-c-5-[0-9a-f]{32}$/);
    assert.deepEqual(steps.map(({ name }) => name), ["charge", "mail"]);
    const refused = await run("send-invoice", { customer: "c", cents: -5 });
    assert.equal(refused.kind === "error" && refused.retryable, false);
    const rows = await run("import-rows", { rows: 1_200 }, { checkpoint: '{"row":500}' });
    assert.deepEqual(value(rows), { imported: 1_200 });
    assert.deepEqual(checkpoints, ['{"row":1000}', '{"row":1200}']);
  });
});
