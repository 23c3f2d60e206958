import assert from "node:assert/strict";
import { baseLane, type DueEntry, laneWithoutKey, subLaneName } from "../snapshot.ts";
import { dueEntry } from "../testing/due_model.ts";
import { fc } from "../testing/fast_check.ts";
import { type Lanes, Matcher } from "./matcher.ts";
import type { Demand, LimitScope, Reserved } from "./wake_admission.ts";

interface Asking {
  readonly count?: number;
  readonly refuse?: (lane: string) => Exclude<Reserved, number> | undefined;
}

const inOrder = (one: DueEntry, other: DueEntry) =>
  other.rank - one.rank || one.wakeAtMs - other.wakeAtMs;

/** Each handler is a pool, unless `pools` names another for it. */
function setup(weights: Record<string, number> = {}, { perSecond = 0 } = {}) {
  const pools: Record<string, string> = {};
  const matcher = new Matcher((lane) => pools[subLaneName(lane)!] ?? subLaneName(lane)!);
  const lanes = new Map<string, DueEntry[]>();
  let made = 0;
  const tell = (lane: string) => {
    const [front, ...rest] = lanes.get(lane)!;
    matcher.set(lane, front && { front, size: 1 + rest.length, isUnread: false });
  };
  /** `path`: queue, handler and key, such as "a x k". It is also the id of its jobs. */
  const add = (path: string, { count = 1, rank = 0 } = {}) => {
    const [queue, handler, key] = path.split(" ");
    const lane = `job/${queue}%40${handler}/${key}`;
    const jobs = Array.from({ length: count }, () => dueEntry(path, made++, { lane, rank }));
    lanes.set(lane, [...lanes.get(lane) ?? [], ...jobs].sort(inOrder));
    tell(lane);
    return jobs;
  };
  const offer: Lanes["offer"] = (lane, { demand, pool }) =>
    demand.reserve([lanes.get(lane)![0]!], pool);
  /** Each consumer is named by the letters of its pools. Returns the jobs in the order in which they were taken. */
  const match = (consumers: Record<string, Asking>, scope?: LimitScope) => {
    const taken: string[] = [];
    const demands = Object.entries(consumers).map(([pools, { count = 1, refuse }]): Demand => ({
      pools: [...pools],
      count,
      weightOf: (queue) => weights[queue.slice("job/".length)] ?? 1,
      reserve: ([{ lane }]) =>
        refuse?.(lane) ?? (taken.push(lanes.get(lane)!.shift()!.id), tell(lane), 1),
    }));
    matcher.match(
      { waitingFor: () => demands, limitOf: () => scope, sharesLimits: () => true },
      { offer, perSecond: () => perSecond },
    );
    return taken;
  };
  const take = (pools: string, asking: Asking = {}) => match({ [pools]: asking });
  return { matcher, pools, add, take, match };
}

Deno.test("the matcher chooses as lists of turns would, however handlers are pooled (wakeups.L1, wakeups.L6)", async () => {
  const of = (letters: string) => fc.constantFrom(...letters);
  const job = fc.tuple(of("abc"), of("xyz"), of("klmn"), fc.nat(2));
  await fc.assert(
    fc.property(fc.array(job, { maxLength: 32, size: "max" }), of("xy"), (drawn, ofY) => {
      const { pools, add, take } = setup();
      pools.y = ofY;
      const jobs = drawn.flatMap(([queue, name, key, rank]) =>
        add(`${queue} ${name} ${key}`, { rank })
      );
      const by = (
        all: DueEntry[],
        name: (lane: string) => string,
      ) => [...Map.groupBy(all, ({ lane }) => name(baseLane(lane))).values()];
      const queues = by(jobs, laneWithoutKey).map((queue) => by(queue, (key) => key));
      for (let keys = queues.shift(); keys !== undefined; keys = queues.shift()) {
        const [best, ...rest] = keys.shift()!.sort(inOrder);
        assert.deepEqual(take("xyz"), [best!.id]);
        if (rest.length > 0) keys.push(rest);
        if (keys.length > 0) queues.push(keys);
      }
      assert.deepEqual(take("xyz"), []);
    }),
  );
});

Deno.test("a key that keeps fast workers busy doesn't lose its turns at slow ones (wakeups.L1)", () => {
  const { add, take } = setup();
  for (const path of ["a f both", "a s both", "a s other"]) add(path, { count: 20 });
  const slow = [1, 2, 3, 4].flatMap(() => (take("f", { count: 3 }), take("s")));
  assert.deepEqual(slow, ["a s both", "a s other", "a s both", "a s other"]);
});

Deno.test("a choice looks at no blocked key, and at no lane of another pool (wakeups.L2)", () => {
  const { matcher, add, take } = setup();
  for (let key = 0; key < 1_000; key++) add(`a ${key % 2 ? "x" : "y"} ${key}`);
  take("x", { refuse: () => "no-key" });
  add("a x new", { count: 2 });
  const asked: string[] = [];
  take("x", { refuse: (lane) => void asked.push(lane) });
  assert.deepEqual([asked, matcher.sizeOf("x")], [["job/a%40x/new"], 1]);
  matcher.unblock("job/a/7");
  assert.deepEqual(take("x", { count: 9 }), ["a x 7", "a x new"]);
});

Deno.test("keys keep their places when they are passed over, and in another pool", () => {
  const { matcher, pools, add, take } = setup();
  for (const key of "klm") add(`a x ${key}`, { count: 2 });
  assert.deepEqual(take("x", { refuse: (lane) => lane.endsWith("k") ? "pass" : undefined }), [
    "a x l",
  ]);
  pools.x = "y";
  matcher.regroup();
  assert.deepEqual([take("x"), take("y", { count: 3 })], [[], ["a x k", "a x m", "a x l"]]);
});

Deno.test("room under a limit goes to the next job for which a consumer waits or is expected (wakeups.L8)", () => {
  const cases = [["key", "a y k"], ["queue", "a y l"], [() => true, "b y l"]] as const;
  for (const [scope, better] of cases) {
    const { add, take, match } = setup();
    add("a x first");
    add("a x k", { count: 3 });
    add(better, { rank: 9 });
    assert.deepEqual(take("x"), ["a x first"]);
    assert.deepEqual(match({ x: {} }, scope), ["a x k"]);
    assert.deepEqual(match({ x: {}, y: { refuse: () => "expected" } }, scope), []);
    assert.deepEqual(match({ x: {}, y: {} }, scope), [better, "a x k"]);
  }
});

Deno.test("without a limit, no job waits for the consumer of another", () => {
  const { add, match } = setup();
  add("a y k", { rank: 9 });
  add("a x k");
  assert.deepEqual(match({ x: {}, y: { refuse: () => "expected" } }), ["a x k"]);
});

Deno.test("a queue's limit blocks it in all pools, so that none passes a better job of another (wakeups.L2)", () => {
  const { matcher, add, take } = setup();
  add("a y k", { rank: 9 });
  add("a x k");
  take("y", { refuse: () => "no-queue" });
  assert.deepEqual(take("x"), []);
  matcher.unblock("job/a");
  assert.deepEqual(take("xy", { count: 2 }), ["a y k", "a x k"]);
});

Deno.test("a pool has a front only while it has one key", () => {
  const { matcher, add } = setup();
  add("a x k");
  add("a x k", { rank: 5 });
  assert.deepEqual(matcher.frontOf("x"), { key: "job/a/k", rank: 5 });
  add("a x l");
  assert.equal(matcher.frontOf("x"), undefined);
});

const queuesOf = (jobs: string[]) => jobs.map((id) => id[0]).join("");

Deno.test("queues take turns by weight, whatever their lengths, keys, pools and batches (wakeups.L10)", async () => {
  const queue = fc.record({
    weight: fc.integer({ min: 1, max: 5 }),
    lanes: fc.subarray(["x k", "x l", "y k", "y m"], { minLength: 1 }),
    count: fc.constantFrom(16, 200),
  });
  await fc.assert(fc.property(queue, queue, fc.constantFrom(1, 3), (a, b, count) => {
    const { add, take } = setup({ a: a.weight, b: b.weight });
    for (const lane of a.lanes) add(`a ${lane}`, a);
    for (const lane of b.lanes) add(`b ${lane}`, b);
    const rounds = ("a".repeat(a.weight) + "b".repeat(b.weight)).repeat(3);
    const taken = Array.from({ length: rounds.length / count }, () => take("xy", { count }));
    assert.equal(queuesOf(taken.flat()), rounds);
  }));
});

Deno.test("a queue saves up no turns while it is empty or blocked (wakeups.L10)", () => {
  const { matcher, add, take } = setup({ a: 3 });
  add("a x k");
  add("b x k", { count: 99 });
  assert.equal(queuesOf(take("x", { count: 5 })), "abbbb");
  add("a x k", { count: 99 });
  const refuse = (lane: string) => lane.startsWith("job/a") ? "no-queue" as const : undefined;
  assert.equal(queuesOf(take("x", { count: 5, refuse })), "bbbbb");
  matcher.unblock("job/a");
  assert.equal(queuesOf(take("x", { count: 8 })), "aaabaaab");
});

Deno.test("beside a weight, actors that come back cost their queues no turns (wakeups.L11)", async () => {
  const step = fc.record({
    count: fc.integer({ min: 1, max: 6 }),
    back: fc.array(fc.boolean(), { minLength: 6, maxLength: 6 }),
  });
  await fc.assert(fc.property(fc.array(step, { maxLength: 12, size: "max" }), (steps) => {
    const { matcher, add, take } = setup({ a: 4 });
    for (const queue of "ab") add(`${queue} x k`, { count: 200 });
    const started = take("x", { count: 5 });
    for (const { count, back } of steps) {
      for (const [at, path] of take("x", { count }).entries()) {
        if (back[at]) matcher.returnTurn(add(path)[0]!.lane);
        else started.push(path);
      }
    }
    const order = queuesOf([...started, ...take("x", { count: 60 })]);
    const [a, b] = ["a", "b"].map((queue) => order.split(queue).length - 1);
    assert.ok(Math.abs(a! - 4 * b!) <= 4, order);
  }));
});

Deno.test("a queue whose actors always come back doesn't hold up the others (wakeups.L11)", () => {
  const { matcher, add, take } = setup({ a: 2 });
  for (const queue of "ab") add(`${queue} x k`, { count: 99 });
  take("x", { count: 3 });
  const tries = Array.from({ length: 60 }, () => {
    const [path] = take("x");
    if (path === "a x k") matcher.returnTurn(add(path)[0]!.lane);
    return path!;
  });
  assert.match(queuesOf(tries), /^(a{1,16}b){3,}a{0,16}$/);
});

Deno.test("long queues share by their weights, and no short one gets less (wakeups.L5, wakeups.L11)", async () => {
  const queue = fc.record({
    weight: fc.constantFrom(1, 1, 2, 4),
    count: fc.constantFrom(30, 200),
    handler: fc.constantFrom("x", "y"),
  });
  const others = fc.array(queue, { minLength: 2, maxLength: 20, size: "max" });
  await fc.assert(fc.property(others, fc.constantFrom(30, 200), (drawn, count) => {
    const queues = [{ weight: 4, count, handler: "x" }, ...drawn]
      .map((one, at) => ({ ...one, name: String.fromCharCode(97 + at) }));
    const { add, take } = setup(Object.fromEntries(queues.map((one) => [one.name, one.weight])));
    for (const one of queues) add(`${one.name} ${one.handler} k`, one);
    const round = queues.reduce((sum, { weight }) => sum + weight, 0);
    take("xy", { count: 2 * round });
    const order = queuesOf(take("xy", { count: 3 * round }));
    const rowsOf = ({ name, weight }: typeof queues[0]) => (order.split(name).length - 1) / weight;
    const long = queues.filter(({ count }) => count === 200).map(rowsOf);
    assert.ok(Math.max(...long) - Math.min(...long) <= 1, order);
    for (const one of queues.filter(({ count }) => count === 30)) {
      assert.ok(rowsOf(one) >= Math.max(...long) - 1, order);
    }
  }));
});

Deno.test("a queue that stays short and busy goes by its weight (wakeups.L11)", () => {
  const { add, take } = setup({ p: 4 });
  for (const queue of "pabcdefgh") add(`${queue} x k`, { count: 400 });
  add("s x k", { count: 25 });
  const order = queuesOf(Array.from({ length: 330 }, () => {
    const [path] = take("x");
    if (path === "s x k") add(path);
    return path!;
  })).slice(-130);
  assert.deepEqual(["p", "s", "a"].map((queue) => order.split(queue).length - 1), [40, 10, 10]);
});

Deno.test("so does one that is empty after each start, as with one ordered key (wakeups.L11)", () => {
  for (const s of [1, 2, 4]) {
    const { add, take } = setup({ p: 4, s });
    for (const queue of "pabcdefgh") add(`${queue} x k`, { count: 400 });
    add("s x k");
    const order = queuesOf(Array.from({ length: 400 }, () => {
      const [path] = take("x");
      if (path === "s x k") add(path);
      return path!;
    })).slice(-10 * (12 + s));
    const starts = ["p", "s", "a"].map((queue) => order.split(queue).length - 1);
    assert.deepEqual(starts, [40, 10 * s, 10]);
  }
});

Deno.test("starts without weights, or before a round's rest, cost no extra turns (wakeups.L11)", () => {
  const weights: Record<string, number> = {};
  const { add, take } = setup(weights);
  const startsOfShort = (count: number) =>
    Array.from({ length: count }, () => take("x")[0]!).filter((path) => path === "s x k").length;
  for (const queue of "pabcdefgh") add(`${queue} x k`, { count: 400 });
  add("s x k", { count: 25 });
  for (let starts = 0; starts < 100; starts++) if (startsOfShort(1)) add("s x k");
  weights["p"] = 4;
  startsOfShort(20);
  assert.ok(startsOfShort(26) >= 8);
  add("s x k", { count: 40 });
  startsOfShort(900);
  add("s x k", { count: 20 });
  assert.ok(startsOfShort(26) >= 8);
});

Deno.test("a burst ends no later with a weight, and hardly later beside one (wakeups.L5)", () => {
  const startsUntilDone = (weights: Record<string, number>) => {
    const { add, take } = setup(weights);
    for (const queue of "abcdefghijklmnopqrst") add(`${queue} x k`, { count: 150 });
    take("x", { count: 50 });
    add("z x k", { count: 20 });
    return queuesOf(take("x", { count: 500 })).lastIndexOf("z");
  };
  const [plain, two, four] = [1, 2, 4].map((z) => startsUntilDone({ z }));
  assert.ok(four! < two! && two! < plain!, `${plain}, ${two}, ${four}`);
  assert.ok(startsUntilDone({ a: 2 }) <= plain! + 4);
});

Deno.test("where turns are several actors, a short queue's are too (wakeups.L7, wakeups.L11)", () => {
  const weights = Object.fromEntries([..."bcdefghijklmnop"].map((queue) => [queue, 2]));
  const { add, take } = setup({ ...weights, a: 4 }, { perSecond: 32 });
  add("a x k", { count: 30 });
  for (const queue of "bcdefghijklmnop") add(`${queue} x k`, { count: 99 });
  take("x", { count: 68 });
  const order = queuesOf(take("x", { count: 68 }));
  assert.deepEqual(["a", "b"].map((queue) => order.split(queue).length - 1), [8, 4]);
});

Deno.test("short queues have their extra turns again when no weight waits (wakeups.L5)", () => {
  const { add, take } = setup({ w: 2 });
  add("w x k", { count: 4 });
  for (const queue of "abc") add(`${queue} x k`, { count: 99 });
  add("s x k", { count: 20 });
  take("x", { count: 18 });
  assert.match(queuesOf(take("x", { count: 6 })), /^s?([abc]s)+[abc]?$/);
});

Deno.test("a short queue's extra turn is a row, and a trickle of jobs starves no backlog (wakeups.L5)", () => {
  const { add, take } = setup({ s: 3 });
  for (const queue of "ab") add(`${queue} x k`, { count: 99 });
  add("s x k", { count: 6 });
  assert.equal(queuesOf(take("x", { count: 9 })), "asssbsssa");
  const trickle = [1, 2, 3, 4].flatMap(() => (add("s x k"), take("x", { count: 2 })));
  assert.equal(queuesOf(trickle), "sbsasbsa");
});

Deno.test("a short queue gets no extra turns at the cost of queues with weights (wakeups.L5)", () => {
  const { add, take } = setup({ a: 3, b: 2 });
  for (const queue of "ab") add(`${queue} x k`, { count: 99 });
  add("s x k", { count: 6 });
  assert.equal(queuesOf(take("x", { count: 12 })), "aaabbsaaabbs");
});

Deno.test("a row at fast workers takes no turns from another queue at slow ones (wakeups.L1)", () => {
  const { add, take } = setup({ a: 4 });
  for (const path of ["a f k", "b s k"]) add(path, { count: 99 });
  const slow = [1, 2, 3].flatMap(() => ([1, 2, 3].map(() => take("f")), take("fs")));
  assert.ok(queuesOf(slow).includes("b"), queuesOf(slow));
});

Deno.test("thousands of queues that are empty at once keep their weights (wakeups.L11)", () => {
  const queues = Array.from({ length: 6_000 }, (_, at) => `s${at}`);
  const { add, take } = setup({ p: 2, ...Object.fromEntries(queues.map((one) => [one, 4])) });
  for (const queue of "pa") add(`${queue} x k`, { count: 99 });
  for (const queue of queues) add(`${queue} x k`);
  const started: string[] = [];
  for (let at = 0; at < 60_000; at++) {
    started.push(take("x")[0]!);
    const ended = started[at - 1_100];
    if (ended !== undefined) add(ended);
  }
  const [p, s] = ["p x k", "s0 x k"].map((path) => started.filter((one) => one === path).length);
  assert.ok(s! >= 1.5 * p!, `${s} beside ${p}`);
});
