import assert from "node:assert/strict";
import type { AttemptOutcome } from "../../actors/job/attempt/attempt.ts";
import { type Harness, hostPids, withExecutor } from "../support/executor_harness.ts";
import { eventually, HANGS_AFTER_MS } from "../support/eventually.ts";
import { IS_LINUX } from "../../tools/programs.ts";

/** The required end of each hostile act: `timeout`, or the name of its own error. */
const ENDS: Record<string, string> = {
  "microtask-loop": "timeout",
  "async-loop": "timeout",
  "late-block": "timeout",
  "exit": "ForbiddenError",
  "process-exit": "ForbiddenError",
  "process-abort": "ForbiddenError",
  "close": "ForbiddenError",
  "rejection": "RangeError",
  "timer-throw": "RangeError",
  "throw-text": "NonError",
  "throw-null": "NonError",
  "throw-proxy": "NonError",
  "huge-text": "UnserializableError",
  "huge-array": "UnserializableError",
  "huge-filled-array": "UnserializableError",
  "huge-bytes": "UnserializableError",
  "cycle": "UnserializableError",
  "bigint": "ok",
  "function": "UnserializableError",
  "symbol": "UnserializableError",
  "endless-json": "UnserializableError",
  "read": "NotCapable",
  "write": "NotCapable",
  "connect": "NotCapable",
  "listen": "NotCapable",
  "fetch": "NotCapable",
  "env": "NotCapable",
  "run": "NotCapable",
  "kill": "NotCapable",
  "ffi": "NotCapable",
  "import-file": "TypeError",
  "import-remote": "TypeError",
  "worker": "ForbiddenError",
  "post": "ForbiddenError",
};

/** Built-ins that a handler replaces for its whole sandbox. */
const PATCHES = ["json", "array", "promise", "object", "map", "port", "timers", "everything"];

/** For attempts that must not end by their time-out. */
const ENDLESS = { timeoutMs: HANGS_AFTER_MS };

const nameOf = (outcome: AttemptOutcome) =>
  outcome.kind === "error" ? outcome.error.name : outcome.kind;

/**
 * The end of a hostile act in a solo host. On a busy machine a host with full memory may stop answering before the
 * cause is known; the attempt is then lost, and a job would repeat it.
 */
async function runAlone(run: Harness["run"], act: string): Promise<AttemptOutcome> {
  const outcome = await run("hostile", act, ENDLESS);
  return outcome.kind === "lost" ? await runAlone(run, act) : outcome;
}

Deno.test("each hostile handler ends its own attempt with a clear error, and its sandbox goes on", async () => {
  // With the permission, each act would succeed on these.
  const local = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
  const headers = { "content-type": "text/javascript" };
  await using server = Deno.serve(local, () => new Response("", { headers }));
  const target = { port: server.addr.port, file: await Deno.makeTempFile({ suffix: ".js" }) };
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(target.file) };
  // With less, the sandbox may be replaced during any later act, for huge results that are not collected yet.
  await withExecutor({ heapMiB: 4_096 }, async ({ run, strays }) => {
    for (const [act, expected] of Object.entries(ENDS)) {
      const timeoutMs = expected === "timeout" ? 400 : HANGS_AFTER_MS;
      const outcome = await run("hostile", { act, ...target }, { timeoutMs });
      assert.equal(nameOf(outcome), expected, `${act}: ${JSON.stringify(outcome).slice(0, 500)}`);
      assert.ok(JSON.stringify(outcome).length < 20_000, `${act}: bounded`);
    }
    assert.equal((await run("good", { act: "noop" })).kind, "ok");
    assert.deepEqual(strays, []);
  });
});

Deno.test("a huge result is refused without the memory that its text would take (handler.J1)", async () => {
  for (const act of Object.keys(ENDS).filter((act) => /^(huge-|endless-json)/.test(act))) {
    await withExecutor({ sandboxes: 1 }, async ({ run }) => {
      assert.equal(nameOf(await run("hostile", act, ENDLESS)), "UnserializableError", act);
    });
  }
});

Deno.test("an endless loop ends with its host, which waits for the attempts of other sandboxes (executor.D4)", async () => {
  await withExecutor({}, async ({ run, begin, executor }) => {
    const [host = assert.fail("no host")] = await hostPids();
    const other = await begin("good", { act: "signal" }, { ...ENDLESS, exclusive: true });
    assert.equal((await run("hostile", "sync-loop", { timeoutMs: 400 })).kind, "timeout");
    assert.equal((await run("good", { act: "noop" })).kind, "ok");
    executor.abort(other.token, "cancelled");
    assert.equal((await other.outcome).kind, "cancelled");
    await eventually(async () => !(await hostPids()).includes(host) || undefined, {
      what: "the end of the host with the loop",
    });
  });
});

Deno.test("a loop that begins as its sandbox is terminated ends with its host, too", {
  ignore: !IS_LINUX,
}, async () => {
  await withExecutor({ sandboxes: 1 }, async ({ run }) => {
    const [host = assert.fail("no host")] = await hostPids();
    // Repeated, because a busy machine may end the sandbox before its loop begins.
    await eventually(async () => {
      if (!(await hostPids()).includes(host)) return true;
      assert.equal((await run("hostile", "last-loop", { timeoutMs: 400 })).kind, "timeout");
    }, { what: "the end of the host with the loop", everyMs: 5_000 });
  });
});

Deno.test("a handler may patch built-ins: the sandbox's own code keeps the original ones", async () => {
  await withExecutor({ sandboxes: 1 }, async ({ run, strays }) => {
    for (const patch of PATCHES) {
      assert.deepEqual(
        await run("hostile", `patch-${patch}`),
        { kind: "ok", result: "null" },
        patch,
      );
      // Two at once, so that one of them is in the patched sandbox.
      const others = [run("good", { act: "noop" }), run("good", { act: "noop" })];
      for (const outcome of await Promise.all(others)) assert.equal(outcome.kind, "ok", patch);
    }
    // Without the methods of strings nothing can be parsed; that is each attempt's own error, and ends no sandbox.
    await run("hostile", "patch-text");
    const others = await Promise.all([run("good", { act: "noop" }), run("good", { act: "noop" })]);
    for (const { kind } of others) assert.match(kind, /^(ok|error)$/);
    assert.deepEqual(strays, []);
  });
});

Deno.test("runaway memory is detected next to other attempts, and is the attempt's own error in a solo host", async () => {
  await withExecutor({ heapMiB: 96, sandboxes: 1 }, async ({ run }) => {
    // Evicted before the host runs out of memory; from then on the handler has a host of its own.
    assert.equal((await run("hostile", "heap", ENDLESS)).kind, "interrupted");
    assert.equal(nameOf(await runAlone(run, "off-heap")), "MemoryLimitExceeded");
    assert.equal((await run("good", { act: "noop" })).kind, "ok");
  });
});

Deno.test("neighbours of an attempt with runaway memory are interrupted, and never blamed", async () => {
  await withExecutor({ heapMiB: 96, sandboxes: 1 }, async ({ run, begin }) => {
    const neighbour = await begin("good", { act: "sleep", ms: HANGS_AFTER_MS }, ENDLESS);
    const culprit = await run("hostile", "heap", ENDLESS);
    assert.deepEqual([culprit.kind, (await neighbour.outcome).kind], [
      "interrupted",
      "interrupted",
    ]);
    const again = run("good", { act: "sleep", ms: 1_500 }, ENDLESS);
    assert.equal(nameOf(await runAlone(run, "heap")), "MemoryLimitExceeded");
    // The host may still die of the memory used before the eviction.
    assert.ok(["ok", "interrupted"].includes((await again).kind), JSON.stringify(await again));
    assert.equal((await run("good", { act: "noop" })).kind, "ok");
  });
});

Deno.test("an attempt that blocks its sandbox delays none that has not begun", async () => {
  await withExecutor({ sandboxes: 1 }, async ({ run, executor }) => {
    // The sandbox is up, so it takes the attempts in their order.
    assert.equal((await run("good", { act: "noop" })).kind, "ok");
    const key = { jobId: "culprit", attempt: 1, token: "culprit" };
    const culprit = run("hostile", "block", { ...ENDLESS, key });
    for (let at = 0; at < 20; at++) assert.equal((await run("good", { act: "noop" })).kind, "ok");
    executor.abort(key.token, "cancelled");
    assert.equal((await culprit).kind, "cancelled", "it blocked until now");
  });
});

Deno.test("an attempt that blocks its sandbox is the only one blamed", async () => {
  await withExecutor({ sandboxes: 1 }, async ({ run, begin }) => {
    const neighbour = await begin("good", { act: "sleep", ms: HANGS_AFTER_MS }, ENDLESS);
    assert.equal((await run("hostile", "block", { timeoutMs: 400 })).kind, "timeout");
    assert.equal((await neighbour.outcome).kind, "interrupted");
  });
});
