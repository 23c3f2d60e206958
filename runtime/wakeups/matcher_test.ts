import assert from "node:assert/strict";
import { baseLane, type DueEntry, laneWithoutKey, subLaneName } from "../snapshot.ts";
import { dueEntry } from "../testing/due_model.ts";
import { fc } from "../testing/fast_check.ts";
import { Matcher } from "./matcher.ts";
import type { Contest, NoRoom } from "./wake_admission.ts";

interface Asking {
  readonly count?: number;
  readonly refuse?: (lane: string) => NoRoom | undefined;
  readonly contest?: Omit<Contest, "yielded">;
}

const inOrder = (one: DueEntry, other: DueEntry) =>
  other.rank - one.rank || one.wakeAtMs - other.wakeAtMs;

/** Each handler is a pool, unless `pools` names another for it. */
function setup() {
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
  const take = (pools: string, { count = 1, refuse, contest }: Asking = {}) => {
    const taken: string[] = [];
    matcher.match({
      pools: [...pools],
      count,
      perSecond: 0,
      sharesLimits: () => true,
      contestOf: () => contest && { ...contest, yielded: () => {} },
      take: (lane) => refuse?.(lane) ?? (taken.push(lanes.get(lane)!.shift()!.id), tell(lane), 1),
    });
    return taken;
  };
  return { matcher, pools, add, take };
}

Deno.test("the matcher chooses as lists of turns would, however handlers are pooled (wakeups.L1, wakeups.L6)", () => {
  const of = (letters: string) => fc.constantFrom(...letters);
  const job = fc.tuple(of("abc"), of("xyz"), of("klmn"), fc.nat(2));
  fc.assert(fc.property(fc.array(job, { maxLength: 32, size: "max" }), of("xy"), (drawn, ofY) => {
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
  }));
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

Deno.test("room under a limit is left to a rival whose job is before one's own (wakeups.L8)", () => {
  const cases = [["key", "a y k"], ["queue", "a y l"], [() => true, "b y l"]] as const;
  for (const [scope, rival] of cases) {
    const { matcher, add, take } = setup();
    add(rival);
    add("a x k");
    const ask = (own: string, other: string) => take(own, { contest: { scope, rivals: [other] } });
    assert.deepEqual([ask("x", "y"), ask("y", "x")], [[], [rival]]);
    assert.ok(matcher.reconsider());
    assert.deepEqual(ask("x", "y"), ["a x k"]);
  }
});

Deno.test("a queue's limit blocks it in all pools, so that none passes a better job of another (wakeups.L2)", () => {
  const { matcher, add, take } = setup();
  add("a y k", { rank: 9 });
  add("a x k");
  take("x", { contest: { scope: "queue", rivals: ["y"] } });
  take("y", { refuse: () => "no-queue" });
  matcher.reconsider();
  assert.deepEqual(take("x"), []);
  matcher.unblock("job/a");
  assert.deepEqual(take("xy", { count: 2 }), ["a y k", "a x k"]);
});
