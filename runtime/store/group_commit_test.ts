import assert from "node:assert/strict";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Fault } from "../fault.ts";
import { actorId } from "../ids.ts";
import {
  BATCH_BEHIND_WRITES_MIN,
  BATCH_BYTES_MAX,
  BATCH_WRITES_MAX,
  BATCHES_IN_FLIGHT_MAX,
  DEFERRED_WRITE_MS,
  WRITES_PENDING_MAX,
} from "../limits.ts";
import type { Write, WriteOutcome } from "./port.ts";
import { append, insert, move } from "./testing/fixtures.ts";
import { VirtualClock } from "../testing/virtual_clock.ts";
import { groupCommitOn } from "../testing/wiring.ts";

const APPLIED: WriteOutcome = { kind: "applied" };

/** A store that answers when the test says so. */
class HeldStore {
  readonly calls: { batch: readonly Write[]; answer: (error?: Error) => Promise<void> }[] = [];

  apply(batch: readonly Write[]): Promise<readonly WriteOutcome[]> {
    return new Promise((resolve, reject) => {
      const answer = (error?: Error) => {
        if (error) reject(error);
        else resolve(batch.map(() => APPLIED));
        return settled();
      };
      this.calls.push({ batch, answer });
    });
  }

  sizes(): number[] {
    return this.calls.map(({ batch }) => batch.length);
  }
}

/** Lets everything happen that doesn't wait for the store. */
async function settled(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await Promise.resolve();
}

function setup({ roundTripMs = 0, depth = Infinity } = {}) {
  const store = Object.assign(new HeldStore(), { pipelineDepth: () => depth });
  const commit = groupCommitOn(store, { roundTripMs: () => roundTripMs });
  const seen: string[] = [];
  const submit = (name: string, write: Write = insert(name)) => {
    commit.submit(write, (outcome) => {
      seen.push(`${name} ${outcome instanceof Fault ? outcome.code : outcome.kind}`);
    });
  };
  const submitMany = (count: number, from = 0) => {
    for (let at = from; at < from + count; at++) submit(`job-${at}`);
  };
  return { store, commit, seen, submit, submitMany };
}

Deno.test("submit() sends a lone write at once", async () => {
  const { store, submit, seen, commit } = setup();
  submit("a");
  assert.equal(commit.pending, 1);
  await settled();
  assert.deepEqual(store.sizes(), [1]);
  await store.calls[0]?.answer();
  assert.deepEqual(seen, ["a applied"]);
  assert.equal(commit.pending, 0);
});

Deno.test("submit() of one turn goes as one batch, in order (store.G1)", async () => {
  const { store, submitMany } = setup();
  submitMany(100);
  assert.deepEqual(store.sizes(), [], "nothing leaves within the turn");
  await settled();
  assert.deepEqual(store.sizes(), [100]);
  const ids = store.calls[0]?.batch.map((write) => write.kind === "insert" && write.draft.id);
  assert.deepEqual(ids, Array.from({ length: 100 }, (_, at) => `job-${at}`));
});

Deno.test("submit() keeps to the size of commit that the store likes (store.G3)", async () => {
  const store = Object.assign(new HeldStore(), { commitWritesMax: 160 });
  const commit = groupCommitOn(store);
  for (let at = 0; at < 400; at++) commit.submit(insert(`job-${at}`), () => {});
  await settled();
  assert.deepEqual(store.sizes(), [160, 160]);
});

Deno.test("no batch ends between a write and the one that it stays with (store.G7)", async () => {
  const large = insert("large", { body: "x".repeat(BATCH_BYTES_MAX) });
  const cases = [
    [BATCH_WRITES_MAX - 1, insert("job"), [BATCH_WRITES_MAX - 1, 2]],
    [1, large, [1, 2]],
    [0, large, [2]],
  ] as const;
  for (const [before, next, sizes] of cases) {
    const { store, commit, submitMany } = setup();
    submitMany(before);
    commit.submitAll([0, 1], [{ ...insert("entry"), staysWithNext: true }, next], () => {});
    await settled();
    await store.calls[0]?.answer();
    assert.deepEqual(store.sizes(), sizes);
  }
});

Deno.test("submit() sends a full batch within the turn", () => {
  const { store, submitMany } = setup();
  submitMany(BATCH_WRITES_MAX + 1);
  assert.deepEqual(store.sizes(), [BATCH_WRITES_MAX]);
});

Deno.test("submit() gathers while all batches are under way (store.G3)", async () => {
  const { store, submit, submitMany, seen } = setup();
  submit("first");
  await settled();
  for (let at = 1; at < BATCHES_IN_FLIGHT_MAX; at++) {
    submitMany(BATCH_BEHIND_WRITES_MIN);
    await settled();
  }
  const full = [1, ...Array(BATCHES_IN_FLIGHT_MAX - 1).fill(BATCH_BEHIND_WRITES_MIN)];
  submitMany(BATCH_BEHIND_WRITES_MIN + 1);
  await settled();
  assert.deepEqual(store.sizes(), full);
  await store.calls[0]?.answer();
  assert.deepEqual(store.sizes(), [...full, BATCH_BEHIND_WRITES_MIN + 1]);
  assert.deepEqual(seen, ["first applied"]);
});

Deno.test("submit() sends no small batch behind one under way, and everything after it (store.G3)", async () => {
  const { store, submit, submitMany } = setup();
  submit("first");
  await settled();
  submitMany(BATCH_BEHIND_WRITES_MIN - 1);
  await settled();
  assert.deepEqual(store.sizes(), [1]);
  await store.calls[0]?.answer();
  assert.deepEqual(store.sizes(), [1, BATCH_BEHIND_WRITES_MIN - 1]);
});

for (
  const [what, link, atOnce] of [
    ["a near store", { roundTripMs: 1 }, 1],
    ["a store 6 ms away", { roundTripMs: 6 }, 3],
    ["a store 600 ms away", { roundTripMs: 600 }, 8],
    ["a distant store without a pipeline", { roundTripMs: 600, depth: 1 }, 1],
  ] as const
) {
  Deno.test(`submit() sends small batches to ${what} ${atOnce} at a time, and gathers the rest (store.G3)`, async () => {
    const { store, submit } = setup(link);
    for (let at = 0; at < atOnce + BATCH_BEHIND_WRITES_MIN + 100; at++) {
      submit(`job-${at}`);
      await settled();
    }
    const sizes = [...Array(atOnce).fill(1), BATCH_BEHIND_WRITES_MIN];
    assert.deepEqual(store.sizes(), sizes);
    await store.calls[0]?.answer();
    assert.deepEqual(store.sizes(), [...sizes, 100]);
  });
}

Deno.test("submit() sends a distant store no more bytes at once than a near one (store.G3)", async () => {
  const { store, submit } = setup({ roundTripMs: 600 });
  const body = "x".repeat(BATCH_BYTES_MAX / 2);
  for (const id of ["a", "b", "c"]) submit(id, insert(id, { body }));
  await settled();
  assert.deepEqual(store.sizes(), [1, 1]);
  await store.calls[0]?.answer();
  await store.calls[1]?.answer();
  for (const id of ["d", "e"]) {
    submit(id);
    await settled();
  }
  assert.deepEqual(store.sizes(), [1, 1, 1, 1, 1]);
});

Deno.test("submit() keeps batches within the store's preferred size (store.G3)", async () => {
  const store = new HeldStore();
  const commit = groupCommitOn({ commitWritesMax: 30, apply: (batch) => store.apply(batch) });
  for (let at = 0; at < 65; at++) commit.submit(insert(`job-${at}`), () => {});
  await settled();
  await store.calls[0]?.answer();
  await store.calls[1]?.answer();
  assert.deepEqual(store.sizes(), [30, 30, 5]);
});

Deno.test("submit() keeps batches within their number of writes (store.G3)", async () => {
  const { store, submitMany } = setup();
  submitMany(BATCH_WRITES_MAX * 2 + 5);
  await settled();
  assert.deepEqual(store.sizes(), [BATCH_WRITES_MAX, BATCH_WRITES_MAX]);
  await store.calls[0]?.answer();
  await store.calls[1]?.answer();
  assert.deepEqual(store.sizes().at(-1), 5);
});

Deno.test("submit() keeps batches within their bytes; a huge write goes alone (store.G3)", async () => {
  const { store, submit } = setup();
  const half = "x".repeat(BATCH_BYTES_MAX / 2);
  submit("big-1", insert("a", { body: half }));
  submit("big-2", append("a", [half]));
  submit("huge", insert("b", { body: "x".repeat(BATCH_BYTES_MAX + 1) }));
  submit("small");
  await settled();
  await store.calls[0]?.answer();
  await store.calls[1]?.answer();
  await store.calls[2]?.answer();
  assert.deepEqual(store.sizes(), [1, 1, 1, 1]);
});

Deno.test("submit() answers `overloaded` at once beyond its bound (store.G4)", async () => {
  const { store, submit, submitMany, seen, commit } = setup();
  submitMany(WRITES_PENDING_MAX);
  assert.deepEqual(seen, []);
  submit("one-more");
  assert.deepEqual(seen, ["one-more overloaded"]);
  assert.equal(commit.pending, WRITES_PENDING_MAX);
  await settled();
  await store.calls[0]?.answer();
  submit("again");
  assert.equal(seen.at(-1), `job-${BATCH_WRITES_MAX - 1} applied`, "there is room again");
});

Deno.test("submit() gives every write of a failed batch the batch's fault (store.G2)", async () => {
  const { store, submit, seen } = setup();
  submit("a");
  submit("b");
  await settled();
  submit("c");
  await settled();
  await store.calls[0]?.answer(new Fault("store.apply", "full", { message: "no space" }));
  await store.calls[1]?.answer();
  assert.deepEqual(seen, ["a full", "b full", "c applied"]);
});

Deno.test("submit() lets new actors alone wait for room in a full store (store.S9)", async () => {
  const { store, submit, seen, commit } = setup();
  submit("new");
  submit("known", append("known", ["line"]));
  submit("newer");
  submit("other", move("other", 1));
  await settled();
  await store.calls[0]?.answer(new Fault("store.apply", "full", { message: "no room" }));
  assert.deepEqual(seen, ["new full", "newer full"]);
  await store.calls[1]?.answer();
  assert.deepEqual(seen.slice(2), ["known applied", "other applied"]);
  assert.deepEqual([store.sizes(), commit.pending], [[4, 2], 0]);
  submit("known", append("known", ["line"]));
  await settled();
  await store.calls[2]?.answer(new Fault("store.apply", "full", { message: "no disk" }));
  assert.deepEqual([seen.at(-1), store.calls.length], ["known full", 3]);
});

Deno.test("submit() turns a bug in a batch into a fault that isn't retried", async () => {
  const { store, submit, seen } = setup();
  submit("a");
  await settled();
  await store.calls[0]?.answer(new Error("a bug"));
  assert.deepEqual(seen, ["a corrupt"]);
  assert.equal(new Fault("x", "corrupt", { message: "" }).retryable, false);
});

for (
  const [what, error] of [
    ["is a bug", new Error("a bug")],
    ["the store can't make sense of", new Fault("store.apply", "corrupt", { message: "no shape" })],
  ] as const
) {
  Deno.test(`submit() refuses the one write of a batch that ${what}, and no other`, async () => {
    const { store, submit, seen } = setup();
    for (const name of ["a", "b", "c", "d", "e"]) submit(name);
    await settled();
    for (let at = 0; at < store.calls.length; at++) {
      const call = store.calls[at];
      const bad = call?.batch.some((write) => write.kind === "insert" && write.draft.id === "d");
      await call?.answer(bad ? error : undefined);
      await settled();
    }
    assert.deepEqual(store.sizes(), [5, 3, 2, 1, 1]);
    const fates = ["a applied", "b applied", "c applied", "d corrupt", "e applied"];
    assert.deepEqual(seen, fates);
  });
}

Deno.test("submit() lets no write overtake a batch that is sent again in halves (store.G1)", async () => {
  const { store, submit, seen } = setup({ roundTripMs: 20 });
  for (const name of ["a", "b"]) submit(name);
  await settled();
  await store.calls[0]?.answer(new Error("a bug"));
  submit("c");
  await settled();
  await store.calls[1]?.answer(new Error("a bug"));
  for (const at of [2, 3]) {
    await settled();
    await store.calls[at]?.answer();
  }
  assert.deepEqual(seen, ["a corrupt", "b applied", "c applied"]);
});

Deno.test("submit() works from within an answer", async () => {
  const { store, commit, seen } = setup();
  commit.submit(insert("a"), () => {
    commit.submit(insert("b"), (outcome) => seen.push(`b ${(outcome as WriteOutcome).kind}`));
  });
  await settled();
  await store.calls[0]?.answer();
  await store.calls[1]?.answer();
  assert.deepEqual(seen, ["b applied"]);
});

Deno.test("submit() hands each write its own outcome", async () => {
  const kinds: string[] = [];
  const outcomes: WriteOutcome[] = [APPLIED, { kind: "exists" }, { kind: "fenced", epoch: 3 }];
  const commit = groupCommitOn({ apply: () => Promise.resolve(outcomes) });
  for (const id of ["a", "b", "c"]) {
    commit.submit(insert(actorId(id)), (outcome) => kinds.push((outcome as WriteOutcome).kind));
  }
  await commit.idle();
  assert.deepEqual(kinds, ["applied", "exists", "fenced"]);
});

Deno.test("idle() resolves once nothing is pending", async () => {
  const { store, commit, submit } = setup();
  await commit.idle();
  let idle = false;
  submit("a");
  commit.idle().then(() => idle = true);
  await settled();
  assert.equal(idle, false);
  submit("b");
  await settled();
  await store.calls[0]?.answer();
  assert.equal(idle, false, "b is still under way");
  await store.calls[1]?.answer(new Fault("store.apply", "unavailable", { message: "gone" }));
  assert.equal(idle, true);
});

Deno.test("quiet() resolves when what came before is answered, while more goes on coming", async () => {
  const { store, commit, submit } = setup();
  await commit.quiet();
  const calls: string[] = [];
  submit("a");
  void commit.quiet().then(() => calls.push("a"));
  await settled();
  submit("b");
  void commit.quiet().then(() => calls.push("b"));
  submit("c");
  await store.calls[0]?.answer();
  assert.deepEqual(calls, ["a"]);
  submit("d");
  await store.calls[1]?.answer();
  assert.deepEqual(calls, ["a", "b"]);
  await store.calls[2]?.answer();
});

Deno.test("counters count batches and writes", async () => {
  const { store, commit, submitMany } = setup();
  submitMany(3);
  await settled();
  submitMany(2, 3);
  await settled();
  for (const { answer } of store.calls) await answer();
  assert.deepEqual(commit.counters, { batches: 2, writes: 5 });
});

Deno.test("submit() of many writes keeps their order across many batches (store.G1)", async () => {
  const order: string[] = [];
  const commit = groupCommitOn({
    apply: (batch) => {
      for (const write of batch) if (write.kind === "insert") order.push(write.draft.id);
      return Promise.resolve(batch.map(() => APPLIED));
    },
  });
  const count = BATCH_WRITES_MAX * 6 + 17;
  for (let at = 0; at < count; at++) {
    commit.submit(insert(`job-${at}`), () => {});
    if (at % 700 === 0) await Promise.resolve();
  }
  await commit.idle();
  assert.deepEqual(order, Array.from({ length: count }, (_, at) => `job-${at}`));
});

Deno.test("GroupCommit reports each refused batch once", async () => {
  const fault = new Fault("store.apply", "full", { message: "no space" });
  const heard: Fault[] = [];
  const commit = groupCommitOn({ apply: () => Promise.reject(fault) }, {
    faulted: (one) => heard.push(one),
  });
  commit.submit(insert("a"), () => {});
  commit.submit(insert("b"), () => {});
  await commit.idle();
  assert.deepEqual(heard, [fault]);
});

Deno.test("under load, a small batch waits for the input that has arrived, and a lone write doesn't", async () => {
  const store = new HeldStore();
  const waiting: (() => void)[] = [];
  const commit = groupCommitOn(store, { afterInput: (act) => waiting.push(act) });
  let ids = 0;
  /** Requests with so many writes arrive together. Returns the batches sent during them, and after them. */
  const turn = async (...requests: number[]) => {
    for (const writes of requests) {
      for (let at = 0; at < writes; at++) commit.submit(insert(`job-${ids++}`), () => {});
      await settled();
    }
    const during = store.sizes();
    for (const act of waiting.splice(0)) act();
    const after = store.sizes().slice(during.length);
    for (const call of store.calls.splice(0)) await call.answer();
    return [during, after];
  };
  assert.deepEqual(await turn(2), [[2], []]);
  assert.deepEqual(await turn(2, 2, 2), [[], [6]]);
  assert.deepEqual(await turn(BATCH_BEHIND_WRITES_MIN - 1, 1), [[BATCH_BEHIND_WRITES_MIN], []]);
  assert.deepEqual(await turn(1), [[], [1]]);
  assert.deepEqual(await turn(1), [[1], []]);
});

Deno.test("a deferrable write waits for another one, its time, or quiet() (store.G6)", async () => {
  const [store, clock] = [new HeldStore(), new VirtualClock()];
  const commit = groupCommitOn(store, { clock });
  const causes = [
    () => commit.submit(insert("b"), () => {}),
    () => clock.advance(1),
    () => void commit.quiet(),
  ];
  for (const [at, cause] of causes.entries()) {
    commit.submit({ ...move("a", 1), isDeferrable: true }, () => {});
    await clock.advance(DEFERRED_WRITE_MS - 1);
    await settled();
    assert.equal(store.calls.length, at);
    await cause();
    await settled();
    await store.calls[at]!.answer();
  }
  assert.deepEqual(store.sizes(), [2, 1, 1]);
});

Deno.test("answered writes are let go of, although the queue is never empty", async () => {
  const writes: WeakRef<Write>[] = [];
  const { store, submit } = setup({ depth: 1 });
  const submitLarge = (name: string) => {
    const write = append(name, ["x".repeat(BATCH_BYTES_MAX)]);
    writes.push(new WeakRef(write));
    submit(name, write);
  };
  submitLarge("first");
  submitLarge("second");
  for (let round = 0; round < 20; round++) {
    submitLarge(`job-${round}`);
    await settled();
    await store.calls.shift()!.answer();
  }
  // A weak reference holds its target until the task ends.
  await new Promise((resolve) => setTimeout(resolve));
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  const alive = writes.filter((write) => write.deref() !== undefined).length;
  // Or the whole queue could be collected.
  await store.calls.shift()!.answer();
  assert.ok(alive >= 2 && alive <= 3, `${alive} writes are in memory, and two are pending`);
});
