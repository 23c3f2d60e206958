/** `ctx.emit` and `GET /job/{id}/stream`: what a reader gets, and what is taken back. */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../handler/define.ts";
import { eventLoopTurn } from "../../sim/world/virtual_time.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";
import { storeCallsOf } from "../support/store_calls.ts";
import { StreamReader } from "../support/stream_reader.ts";

type Run = (ctx: HandlerContext, pause: (ms: number) => Promise<void>, payload: Json) => unknown;

async function scene(run: Run, config: Json = {}) {
  const pause = (ms: number) => new Promise<void>((go) => node.world.clock.after(ms, go));
  const handlers = [
    { name: "main", run: (ctx: HandlerContext, payload: Json) => run(ctx, pause, payload) },
    { name: "release", run() {} },
  ];
  const node = await protocolNode(config, handlers);
  const get = (id: string, headers = {}) =>
    Promise.resolve(
      node.world.gateway.fetch(new Request(`http://localhost/job/${id}/stream`, { headers })),
    );
  const readerOf = (id: string) => new StreamReader((headers) => get(id, headers));
  /** Submits a job, and reads its stream to the end. */
  const follow = async (job: Json = {}) => {
    const { id } = await node.submit({ name: "main", retry: { attempts: 2, base: "1s" }, ...job });
    const reader = readerOf(id);
    await node.until(reader.read());
    return { id, reader, job: await node.job(id) };
  };
  const logOf = async (id: string) => JSON.stringify(await node.ask(`GET /job/${id}/logs`));
  return { ...node, get, readerOf, follow, logOf };
}

Deno.test("chunks arrive while the step runs, and a late reader gets the same", async () => {
  const seen: number[] = [];
  const { submit, readerOf, until, ask } = await scene((ctx, pause) =>
    ctx.step("answer", async () => {
      for (const value of ["a", "a", { n: 1 }, undefined, "line\nbreak \ud83d"]) {
        await ctx.emit(value);
        await pause(250);
        seen.push(live.values.length);
      }
      return "secret result";
    })
  );
  const { id } = await submit({ name: "main", payload: { text: "secret payload" }, delay: "1s" });
  const live = readerOf(id);
  await until(live.read());
  assert.deepEqual(seen, [1, 2, 3, 4, 5]);
  assert.deepEqual(live.values, ["a", "a", { n: 1 }, null, "line\nbreak \ud83d"]);
  const first = { id, state: "scheduled", attempt: 0, progress: null, status: null };
  assert.deepEqual(live.events[0], { id: undefined, event: "job", data: first });
  assert.deepEqual(live.events.at(-1)!.data, { state: "completed" });
  assert.doesNotMatch(JSON.stringify(live.events), /secret/);
  const late = readerOf(id);
  await until(late.read());
  assert.deepEqual(late.values, live.values);
  assert.equal(await until(late.read()), 204);
  assert.ok((await ask<{ stream: { bytes: number } }>(`GET /job/${id}`)).stream.bytes > 30);
});

Deno.test("a failed try is taken back, whether its step or its job is retried", async () => {
  let tries = 0;
  const { follow } = await scene(async (ctx, pause) => {
    await ctx.step("intro", () => ctx.emit("hello"));
    await ctx.step("own", async () => {
      await ctx.emit(`try ${++tries}`);
      await pause(300);
      if (tries === 1) throw new Error("cut off");
    }, { retry: { attempts: 2, base: "1s" } });
    await ctx.step("answer", async () => {
      await ctx.emit(`attempt ${ctx.attempt}`);
      await pause(300);
      if (ctx.attempt === 1) throw new Error("cut off");
    }, { key: 7 });
  });
  assert.deepEqual((await follow()).reader.story, [
    "intro: hello",
    "own: try 1",
    "discard own",
    "own: try 2",
    "answer [key 7]: attempt 1",
    "discard answer [key 7]",
    "answer [key 7]: attempt 2",
  ]);
});

Deno.test("a reader can resume after any event, also within a write and after the last discard", async () => {
  const { follow, readerOf, until } = await scene(async (ctx, pause) => {
    const say = (text: string) => () => [...text].forEach((letter) => void ctx.emit(letter));
    await Promise.all([ctx.step("x", say("aab")), ctx.step("y", say("ccd"))]);
    await ctx.step("x", say("ee"), { key: 2 });
    await ctx.step("z", () => (say("ff")(), pause(60_000)));
  });
  const { id, reader } = await follow({ timeout: "5s" });
  assert.deepEqual(reader.values, [..."aabccdee"]);
  assert.deepEqual(reader.story.slice(6, 7), ["x [key 2]: e"]);
  assert.deepEqual(reader.story.slice(-3), ["z: f", "z: f", "discard z"]);
  const jumpy = readerOf(id);
  while (jumpy.events.at(-1)?.event !== "end") await until(jumpy.read(({ id }) => Boolean(id)));
  assert.deepEqual(jumpy.story, reader.story);
});

Deno.test("a chunk belongs to the innermost step, and a failed step's code can emit no more", async () => {
  const { follow } = await scene((ctx, pause) =>
    ctx.step("outer", async () => {
      await ctx.emit(1);
      await ctx.step("inner", () => ctx.emit(2));
      await ctx.step("broken", async () => {
        await ctx.emit("lost");
        void pause(500).then(() => void ctx.emit("late"));
        throw new Error("cut off");
      }).catch(() => {});
      await pause(1_000);
      await ctx.emit(3);
    })
  );
  const { reader } = await follow();
  assert.deepEqual(reader.story, [
    "outer: 1",
    "inner: 2",
    "broken: lost",
    "discard broken",
    "outer: 3",
  ]);
});

Deno.test("a rerun takes back the steps that run again, and a new run all", async () => {
  let runs = 0;
  const { follow, ask, until } = await scene(async (ctx) => {
    const run = ++runs;
    for (const name of ["first", "quiet", "last"]) {
      await ctx.step(name, () => name === "quiet" ? undefined : ctx.emit(run));
    }
  });
  const { id, reader } = await follow();
  await ask(`POST /job/${id}/retry`, { fromStep: "quiet" });
  await until(reader.read());
  assert.deepEqual(reader.story, ["first: 1", "last: 1", "discard last", "last: 2"]);
  await ask(`POST /job/${id}/retry`, { fromStart: true });
  await until(reader.read());
  assert.deepEqual(reader.story.slice(4), ["discard null", "first: 3", "last: 3"]);
});

Deno.test("continuing as new begins a new stream, and a retry after undos takes back what was undone", async () => {
  let tries = 0;
  const { follow, ask, until, pass } = await scene(async (ctx, pause, payload) => {
    if (payload === null) {
      await ctx.step("old", () => ctx.emit("old").then(() => pause(500)));
      return ctx.continueAsNew({});
    }
    await ctx.step("stays", () => ctx.emit("stays"));
    await ctx.step("book", () => ctx.emit(`booked ${++tries}`), { undo: "release" });
    if (tries === 1) throw new Error("declined");
  });
  const { id, reader } = await follow({ retry: { attempts: 1 } });
  assert.deepEqual(reader.story, ["old: old", "discard null", "stays: stays", "book: booked 1"]);
  await pass(10_000);
  await ask(`POST /job/${id}/retry`);
  await until(reader.read());
  assert.deepEqual(reader.values, ["stays", "booked 2"]);
});

Deno.test("a wrong use fails the job for good, and says what to do", async () => {
  const runs: Record<string, (ctx: HandlerContext) => unknown> = {
    outside: (ctx) => ctx.emit("hi").catch(() => {}),
    large: (ctx) => ctx.step("a", () => ctx.emit("x".repeat(262_143)).catch(() => {})),
    unfit: (ctx) => ctx.step("a", () => void ctx.emit(new Uint8Array(1))),
    endless: (ctx) =>
      ctx.step("a", async () => {
        for (;;) await ctx.emit("x".repeat(100_000));
      }, { retry: { attempts: 3 } }).catch(() => "caught"),
  };
  const { follow } = await scene((ctx, _, { run }) => runs[run as string]!(ctx));
  const expected = {
    outside: /inside a step.*await ctx\.step\("answer"/,
    large: /a chunk of step "a" is longer than 262144 characters/,
    unfit: /a chunk of step "a" is binary data/,
    endless: /stream can have 8 MiB.*continueAsNew/,
  };
  for (const [run, message] of Object.entries(expected)) {
    const { job, reader } = await follow({ payload: { run } });
    assert.match(job.error?.message ?? `${run} is ${job.state}`, message);
    assert.deepEqual([job.state, job.attempts.length, reader.values], ["failed", 1, []]);
  }
});

Deno.test("a retention of 0 and a full namespace refuse chunks", async () => {
  const { follow } = await scene(
    (ctx) =>
      ctx.step("a", async () => {
        for (let n = 0; n < 15; n++) await ctx.emit("x".repeat(100_000));
      }),
    { namespaces: { team: { storageMiB: 1 } } },
  );
  const brief = await follow({ retention: { completed: 0 } });
  assert.match(brief.job.error!.message, /retention of 0/);
  const { job } = await follow({ queue: "team" });
  assert.match(job.error!.message, /stream was refused: the namespace team has a storage quota/);
  assert.equal(job.attempts.length, 2);
});

Deno.test("a step that has emitted is held before it saves its place, and inner steps keep their chunks", async () => {
  const { follow } = await scene((ctx, pause, { place, failsAt, hasParts }) =>
    ctx.step("export", async () => {
      const step = ctx.currentStep<number>();
      const first = Number(place === "cursor" ? step.cursor ?? 0 : ctx.lastCheckpoint);
      for (let n = first; n < 3; n++) {
        await (hasParts ? ctx.step("part", () => ctx.emit(n), { key: n }) : ctx.emit(n));
        await pause(200);
        await (place === "cursor" ? step.saveCursor(n + 1) : ctx.checkpoint(n + 1));
        if (n === failsAt) throw new Error("cut off");
      }
    })
  );
  for (const place of ["cursor", "checkpoint"]) {
    const { job } = await follow({ payload: { place, failsAt: 0 } });
    assert.equal(job.error!.name, "ReplayMismatchError");
    assert.match(
      job.error!.message,
      RegExp(`"export" saves a ${place} after ctx.emit.*inner steps`),
    );
    const { reader } = await follow({ payload: { place, failsAt: 1, hasParts: true } });
    assert.deepEqual(reader.values, [0, 1, 2]);
  }
});

Deno.test("a worker's reports count once, and a lost attempt's not at all", async () => {
  const { submit, workerOf, readerOf, until, pass } = await scene(() => {});
  const { id } = await submit();
  const reader = readerOf(id);
  const reading = reader.read();
  const chunks = (first: number, ...values: string[]) => ({
    kind: "emit",
    first,
    entries: values.map((value) => ({ name: "a", turn: 1, value })),
  });
  const step = (emitted: number) => ({ kind: "step", name: "a", turn: 1, result: "1", emitted });
  const [lost, next] = [workerOf("lost"), workerOf("next")];
  const stale = only(await lost.poll());
  assert.equal(stale.revision, 7);
  await lost.report(stale, chunks(1, '"old"'));
  await pass(10_000);
  const attempt = only(await next.poll());
  const verdict = async (report: Json) => only(await next.report(attempt, report));
  assert.equal(only(await lost.report(stale, step(1))).verdict, "stale");
  for (const report of [chunks(1, "1", "1"), chunks(1, "1", "1"), chunks(2, "1", "{\n}")]) {
    assert.equal((await verdict(report)).verdict, "ok");
  }
  assert.match((await verdict(chunks(5, "5"))).message!, /earlier chunks .* are missing/);
  assert.match((await verdict(chunks(4, "not JSON"))).message!, /must be JSON text/);
  assert.match((await verdict(step(2))).message!, /last chunk has the number 3/);
  assert.equal((await verdict(step(4))).retryable, true);
  assert.equal((await verdict(step(3))).verdict, "ok");
  await verdict({ kind: "emit", first: 4, entries: [{ name: "a", turn: 1, discard: true }] });
  await verdict({ kind: "completed" });
  await until(reading);
  assert.deepEqual(reader.values, [1, 1, {}]);
  assert.deepEqual(reader.story.slice(0, 2), ["a: old", "discard a"]);
});

Deno.test("an id of another stream discards all, and a malformed one is refused", async () => {
  const { follow, readerOf, until, get } = await scene((ctx, _, { text }) =>
    ctx.step("a", () => ctx.emit(text))
  );
  const one = await follow({ payload: { text: "one" } });
  const other = await follow({ payload: { text: "other" } });
  for (const lastId of [one.reader.lastId, "1.1.7", "900.0.0"]) {
    const reader = Object.assign(readerOf(other.id), { lastId });
    await until(reader.read());
    assert.deepEqual(reader.story, ["discard null", "a: other"]);
  }
  assert.equal((await until(get(other.id, { "last-event-id": "17" }))).status, 400);
  assert.equal((await until(get("nothing"))).status, 404);
});

Deno.test("a reader that takes nothing delays nobody, and misses nothing of many writes", async () => {
  const count = 1_200;
  const { submit, get, readerOf, until } = await scene((ctx, pause) =>
    ctx.step("a", async () => {
      for (let n = 0; n < count; n++) await ctx.emit(`${n}`.padEnd(500)).then(() => pause(100));
    })
  );
  const { id } = await submit({ name: "main", timeout: "1h" });
  const stalled = await until(get(id));
  const quick = readerOf(id);
  await until(quick.read());
  const slow = new StreamReader(() => Promise.resolve(stalled));
  await until(slow.read());
  assert.deepEqual(quick.values.map(Number), Array.from({ length: count }, (_, n) => n));
  assert.deepEqual(slow.values, quick.values);
});

Deno.test("a reader that comes back after a retry gets the new end, even without new chunks", async () => {
  const { follow, ask, until, pass } = await scene(async (ctx) => {
    await ctx.step("answer", () => ctx.emit("hello"));
    if (ctx.attempt <= 2) throw new Error("not yet");
  });
  const { id, reader } = await follow();
  await ask(`POST /job/${id}/retry`);
  await pass(1_000);
  assert.equal(await until(reader.read()), 200);
  assert.deepEqual([reader.values, reader.events.at(-1)!.data], [["hello"], {
    state: "completed",
  }]);
  assert.equal(await until(reader.read()), 204);
});

Deno.test("a reader follows many runs that each wait before their first chunk", async () => {
  const { follow } = await scene(async (ctx, pause, { run }) => {
    await ctx.sleep("1s");
    await ctx.step("answer", () => ctx.emit(run).then(() => pause(500)));
    if (Number(run) < 8) await ctx.continueAsNew({ run: Number(run) + 1 });
  });
  const { reader } = await follow({ payload: { run: 1 } });
  assert.deepEqual([reader.values, reader.events.at(-1)!.data], [[8], { state: "completed" }]);
});

Deno.test("steps that emit nothing ask no more of the store than their lines", async () => {
  const callsOf = async (emits: boolean) => {
    const { submit, pass, world } = await scene(async (ctx) => {
      for (const name of "abc") await ctx.step(name, () => emits ? ctx.emit(name) : undefined);
    });
    await pass(1_000);
    return await storeCallsOf(world.store, () => submit({ name: "main" }).then(() => pass(200)));
  };
  // The job's start, its three steps, and its end.
  assert.equal((await callsOf(false)).commits, 5);
  assert.equal((await callsOf(true)).commits, 8);
});

Deno.test("a stream with a lost or unreadable line is refused, with the remedy", async () => {
  const { follow, get, until, world } = await scene((ctx) => ctx.step("a", () => ctx.emit("x")));
  const { id } = await follow();
  for (const lines of [[], [{ n: 1, text: "[" }]]) {
    world.store.journal = () => Promise.resolve(lines);
    const response = await until(get(id));
    assert.equal(response.status, 409);
    assert.match(await response.text(), /stream is lost or unreadable.*fromStart/);
  }
});

const QUIET_WRITES: Record<string, (ctx: HandlerContext) => Promise<void>> = {
  chunks: (ctx) => ctx.emit("text"),
  cursors: (ctx) => ctx.currentStep().saveCursor(1),
  undos: () => Promise.resolve(),
};

for (const [what, write] of Object.entries(QUIET_WRITES)) {
  Deno.test(`a job's ${what} make no event, and so no reset among its events`, async () => {
    const { submit, world, until, pass } = await scene(async (ctx, pause) => {
      for (const key of [1, 2, 3]) {
        await ctx.step("write", async () => {
          await write(ctx);
          // The gateway reads a job again whose events have been silent for so long.
          await pause(key * 12_000);
        }, { key, ...what === "undos" && { undo: "release" } });
        ctx.progress(key);
      }
    });
    const { id } = await submit({ name: "main", delay: "1s" });
    const watch = async (headers = {}) => {
      const request = new Request(`http://localhost/job/${id}/events`, { headers });
      const { body } = await until(Promise.resolve(world.gateway.fetch(request)));
      const seen = { text: "" };
      const write = (part: string) => void (seen.text += part);
      void body!.pipeThrough(new TextDecoderStream()).pipeTo(new WritableStream({ write }));
      return seen;
    };
    const readers = [await watch()];
    await pass(20_000);
    readers.push(await watch(), await watch({ "last-event-id": "1" }));
    await pass(120_000);
    await eventLoopTurn();
    for (const { text } of readers) {
      assert.match(text, /"progress":2,[^]*"state":"completed"/);
      assert.doesNotMatch(text, /^event: reset$/m);
    }
  });
}
