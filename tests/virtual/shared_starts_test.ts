/** A job that a commit makes due starts in that commit, if it is its turn: against one node on a virtual clock. */
import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import type { Store } from "../../runtime/store/port.ts";
import { type Json, only, protocolNode } from "../support/protocol_node.ts";

const SIGNAL = "POST /job/parent/signal/go";

function callOf(options: Json = {}): Json {
  const request = JSON.stringify({ name: "greet", ...options });
  return { kind: "call", name: "greet", turn: 1, payload: "1", request };
}

/** A node whose worker runs the job `parent`. */
async function nodeWithParent(config: Json = {}) {
  const node = await protocolNode(config);
  const { store } = node.world;
  const worker = node.workerOf("w", { leaseMs: 60_000 });
  await node.submit({ id: "parent" });
  const parent = only(await worker.poll());
  const apply = store.apply.bind(store);
  const commits: string[][] = [];
  let next: Store["apply"] | undefined;
  store.apply = (writes) => {
    commits.push(writes.flatMap((write) => write.kind === "transition" ? write.index.tally : []));
    const chosen = next ?? apply;
    next = undefined;
    return chosen(writes);
  };
  const suspend = async (wait: Json, id: string) => {
    const report = { kind: "waiting", known: 0, begin: [wait], awaited: [id] };
    assert.equal(only(await worker.report(parent, report)).state, "scheduled");
  };
  return {
    ...node,
    worker,
    parent,
    apply,
    commits,
    replaceNextCommit: (instead: Store["apply"]) => next = instead,
    /** Opens a poll for one job, and returns the function that awaits its attempts. */
    async poll() {
      const body = { worker: worker.worker, poll: worker.nextPoll(1, 3_000) };
      const answer = node.send("POST /work", body);
      await node.pass(10);
      commits.length = 0;
      return async () => (await node.until(answer)).body.attempts;
    },
    awaitSignal: (terms: Json = {}) =>
      suspend({ kind: "signal", name: "go", signal: "go", turn: 1, ...terms }, "signal:1:go"),
    call: (options: Json = {}) => suspend(callOf(options), "call:1:greet"),
  };
}

for (const [which, terms] of Object.entries({ without: {}, with: { delayMs: 20_000 } })) {
  Deno.test(`a signal starts a job that waits ${which} a timeout in its own commit, with all events (system.C8)`, async () => {
    const { awaitSignal, poll, ask, until, commits, world } = await nodeWithParent();
    await awaitSignal(terms);
    const attempts = await poll();
    const events = (await world.gateway.fetch(new Request("http://localhost/events"))).body!
      .getReader();
    await ask(SIGNAL, {});
    const { fence, waits } = only(await attempts());
    assert.deepEqual([commits, fence, waits?.ended.length], [[["default/running"]], 5, 1]);
    let text = "";
    while (!text.includes('"state":"running"')) {
      text += new TextDecoder().decode((await until(events.read())).value);
    }
    assert.deepEqual(text.match(/(?<="state":")\w+/g), ["pending", "running"]);
    await events.cancel();
  });
}

Deno.test("a retry by a user shares its commit with the start", async () => {
  const { awaitSignal, poll, ask, commits } = await nodeWithParent();
  await awaitSignal();
  await ask("DELETE /job/parent");
  const attempts = await poll();
  await ask("POST /job/parent/retry");
  only(await attempts());
  assert.deepEqual(commits, [["default/running"]]);
});

const OBSTACLES: Record<string, (node: Awaited<ReturnType<typeof nodeWithParent>>) => unknown> = {
  "a paused queue": ({ ask }) => ask("PUT /queue/default", { paused: true }),
  "a draining node": ({ world }) => world.system.drain(),
};
for (const [name, hinder] of Object.entries(OBSTACLES)) {
  Deno.test(`${name} starts neither a child nor a resumed job`, async () => {
    for (const cause of ["call", "signal"]) {
      const node = await nodeWithParent();
      if (cause === "signal") await node.awaitSignal();
      const attempts = await node.poll();
      await hinder(node);
      await (cause === "signal" ? node.ask(SIGNAL, {}) : node.call());
      assert.deepEqual(await attempts(), []);
      assert.ok(!node.commits.flat().includes("default/running"));
    }
  });
}

Deno.test("a child doesn't take the room of a job that has waited for it", async () => {
  const node = await nodeWithParent({ queues: { default: { concurrency: 1 } } });
  await node.submit({ id: "earlier" });
  const attempts = await node.poll();
  await node.call();
  assert.equal(only(await attempts()).jobId, "earlier");
  assert.deepEqual(await node.worker.poll(), []);
});

Deno.test("a resumed job doesn't pass its queue's limit", async () => {
  const node = await nodeWithParent({ queues: { default: { concurrency: 1 } } });
  await node.awaitSignal();
  await node.submit();
  const other = only(await node.worker.poll());
  const attempts = await node.poll();
  await node.ask(SIGNAL, {});
  await node.pass(100);
  assert.equal((await node.job("parent")).state, "pending");
  await node.worker.report(other, { kind: "completed" });
  assert.equal(only(await attempts()).jobId, "parent");
});

for (const cause of ["call", "signal"]) {
  Deno.test(`a start after a ${cause} waits for its queue's rate, and counts for it`, async () => {
    const rate = { limit: 1, per: "minute" };
    const node = await nodeWithParent({ queues: { default: { rate } } });
    if (cause === "signal") await node.awaitSignal();
    const attempts = await node.poll();
    await (cause === "signal" ? node.ask(SIGNAL, {}) : node.call());
    await node.submit({ id: "later" });
    assert.deepEqual(await attempts(), []);
    await node.pass(60_000);
    assert.notEqual(only(await node.worker.poll(2)).jobId, "later");
    assert.deepEqual(await node.worker.poll(2), []);
  });

  Deno.test(`a node that has lost its shards hands out no attempt after a ${cause}`, async () => {
    const node = await nodeWithParent();
    const { store } = node.world;
    if (cause === "signal") await node.awaitSignal();
    const attempts = await node.poll();
    // As when the others exclude it: it learns of this from the answer to its next commit.
    const [own, fences] = await node.until(Promise.all([store.sessions(), store.fences()]));
    const other = { ...only(own), node: "other", boot: "other" } as never;
    await node.until(store.leave(only(own)));
    await node.until(store.renew(other, { ttlMs: 60_000, opening: true, contact: "" }));
    await node.until(store.acquire(other, fences.map(({ shard }) => shard)));
    const { worker: { worker }, parent: { token } } = node;
    const report = {
      token,
      kind: "waiting",
      known: 0,
      begin: [callOf()],
      awaited: ["call:1:greet"],
    };
    const answer = cause === "signal"
      ? node.send(SIGNAL, {})
      : node.send("POST /work", { worker, reports: [report] });
    assert.deepEqual(await attempts(), []);
    assert.ok(node.commits.flat().includes("default/running"));
    await node.until(answer);
    assert.equal((await node.job("parent")).state, cause === "signal" ? "scheduled" : "running");
  });
}

Deno.test("a child waits for an earlier job of its ordered key that is suspended", async () => {
  const node = await nodeWithParent({ queues: { ledger: { perKey: { ordered: true } } } });
  const key = { queue: "ledger", concurrencyKey: "ann" };
  await node.submit({ id: "earlier", ...key });
  const earlier = only(await node.worker.poll());
  await node.worker.report(earlier, {
    kind: "waiting",
    known: 0,
    begin: [callOf({ queue: "default" })],
    awaited: ["call:1:greet"],
  });
  const its = only(await node.worker.poll());
  const attempts = await node.poll();
  await node.call(key);
  assert.deepEqual(await attempts(), []);
  await node.worker.report(its, { kind: "completed" });
  const resumed = only(await node.worker.poll(2));
  assert.equal(resumed.jobId, "earlier");
  await node.worker.report(resumed, { kind: "completed" });
  assert.match(only(await node.worker.poll(2)).jobId, /^parent\/~call-/);
});

for (
  const [code, isApplied] of [["unavailable", false], ["timeout", false], [
    "timeout",
    true,
  ]] as const
) {
  const outcome = `the fault ${code} of a commit that is ${isApplied ? "" : "not "}stored`;
  const failNext = ({ replaceNextCommit, apply }: Awaited<ReturnType<typeof nodeWithParent>>) =>
    replaceNextCommit(async (writes) => {
      if (isApplied) await apply(writes);
      throw new Fault("store.apply", code, { message: "injected" });
    });

  Deno.test(`a child runs once after ${outcome}`, async () => {
    const node = await nodeWithParent();
    const attempts = await node.poll();
    failNext(node);
    await node.call();
    const child = only([...await attempts(), ...await node.worker.poll()]);
    assert.equal(child.fence, 2);
    await node.worker.report(child, { kind: "completed" });
    assert.equal(only(await node.worker.poll()).jobId, "parent");
  });

  Deno.test(`a job resumes only with its signal after ${outcome}`, async () => {
    const node = await nodeWithParent();
    await node.awaitSignal({ delayMs: 20_000 });
    const attempts = await node.poll();
    failNext(node);
    const isTaken = (await node.until(node.send(SIGNAL, {}))).status < 300;
    assert.equal(isTaken, code === "timeout");
    const started = [...await attempts(), ...await node.worker.poll()];
    assert.deepEqual(started.map(({ waits }) => waits?.ended.length), isTaken ? [1] : []);
    if (!isTaken) only(await node.worker.poll(1, 20_000)); // Its timeout still wakes it.
  });
}

Deno.test("a child whose start alone is refused starts afterwards", async () => {
  const { poll, replaceNextCommit, apply, call, worker, world: { clock } } = await nodeWithParent();
  const attempts = await poll();
  replaceNextCommit(async ([parent]) => [...await apply([parent!]), { kind: "missing" }]);
  const beganMs = clock.monotonicMs();
  await call();
  const first = await attempts();
  only(first.length > 0 ? first : await worker.poll());
  assert.equal(clock.monotonicMs(), beganMs);
});
