import assert from "node:assert/strict";
import {
  CLAIM_GATES_MAX,
  CLAIM_WAIT_MS,
  PERMIT_GATES_MAX,
  PERMIT_IDLE_MS,
  PERMIT_POLL_MS,
  PERMIT_TRUST_MS,
  RATE_LEAD_MS,
} from "../../../runtime/limits.ts";
import { UNLIMITED } from "../limits.ts";
import type { PermitGrant } from "../messages.ts";
import {
  type Claim,
  LocalPermits,
  type LocalPermitsOptions,
  type SharedLimits,
} from "./local_permits.ts";

const LINE = "job/q";
const KEY = "job/q/k";

function setup(limits: Partial<SharedLimits>, options: Partial<LocalPermitsOptions> = {}) {
  const taken = new Map<string, number>();
  const clock = { nowMs: 10_000 };
  const permits = new LocalPermits((name) => taken.get(name) ?? 0, {
    isOnlyNode: () => false,
    ...options,
  });
  const shared = { queue: "q", version: 1, ...UNLIMITED, perKey: UNLIMITED, ...limits };
  permits.limit(LINE, shared, clock.nowMs);
  const admit = (lane = LINE) => {
    const room = permits.admit([...new Set([LINE, lane])], clock.nowMs);
    if (typeof room === "object") return room.refusedBy === LINE ? "no-queue" : "no-key";
    if (room === "held") {
      for (const name of new Set([LINE, lane])) taken.set(name, (taken.get(name) ?? 0) + 1);
    }
    return room;
  };
  const end = (lane = LINE) => {
    for (const name of new Set([LINE, lane])) taken.set(name, taken.get(name)! - 1);
    permits.freed(lane, clock.nowMs);
  };
  /** Sends the pending claims, and answers them. */
  const granted = (grant: Partial<PermitGrant> | ((claim: Claim) => Partial<PermitGrant>)) => {
    const claims = permits.claims(clock.nowMs);
    const opened = claims.flatMap((claim) => {
      const given = typeof grant === "function" ? grant(claim) : grant;
      const gates = claim.gates.map(({ gate, keep }): PermitGrant => ({
        gate,
        held: keep,
        share: null,
        starts: [],
        nextInMs: null,
        ...given,
      }));
      return permits.answered(claim.limiter, gates, clock.nowMs);
    });
    return { claims, opened };
  };
  const pass = (ms: number) => {
    for (const untilMs = clock.nowMs + ms; clock.nowMs < untilMs;) {
      clock.nowMs = Math.min(untilMs, clock.nowMs + 100);
      permits.review(clock.nowMs, { trusted: true });
    }
  };
  return { permits, clock, taken, admit, end, granted, pass };
}

Deno.test("a queue without limits needs no permits", () => {
  const { permits, admit } = setup({});
  assert.ok(!permits.isShared(LINE));
  assert.equal(admit(), "held");
  assert.deepEqual(permits.claims(0), []);
});

Deno.test("refused jobs lead to a claim, are admitted with its permits, and these are reused (limiter.PG1)", () => {
  const { admit, end, granted } = setup({ concurrency: 5 });
  assert.equal(admit(), "claiming");
  const { claims, opened } = granted({ held: 2 });
  assert.deepEqual(claims.map(({ limiter, gates }) => [limiter, gates[0]?.want]), [
    ["q~all@limiter", 8],
  ]);
  assert.deepEqual(opened, [LINE]);
  assert.deepEqual([admit(), admit(), admit()], ["held", "held", "claiming"]);
  end();
  assert.equal(admit(), "held");
});

Deno.test("held() returns the permits of a queue's concurrency and of its keys", () => {
  const { permits, admit, granted } = setup({
    concurrency: 4,
    perKey: { concurrency: 2, rate: null },
  });
  assert.deepEqual(permits.held(LINE), {});
  admit();
  admit(KEY);
  granted({ held: 2 });
  admit(KEY);
  granted({ held: 2 });
  assert.deepEqual(permits.held(LINE), { queue: 2, keys: 2 });
  assert.deepEqual(permits.held("job/other"), {});
  const rated = setup({ rate: { limit: 1, perMs: 1_000 } });
  rated.admit();
  assert.deepEqual(rated.permits.held(LINE), {}, "a rate has no permits");
});

Deno.test("a limiter gets one claim at a time; after an empty answer the next one follows later (limiter.PB2)", () => {
  const { admit, granted, permits, clock, pass } = setup({ concurrency: 5 });
  admit();
  const [claim] = permits.claims(clock.nowMs);
  admit();
  assert.deepEqual(permits.claims(clock.nowMs), []);
  permits.answered(claim!.limiter, [
    { gate: "", held: 0, share: null, starts: [], nextInMs: null },
  ], clock.nowMs);
  admit();
  assert.deepEqual(granted({}).claims, []);
  pass(PERMIT_POLL_MS);
  assert.equal(granted({}).claims.length, 1);
  permits.called(LINE, [""], clock.nowMs);
  assert.equal(granted({}).claims.length, 1, "it has something to say");
});

Deno.test("a job needs permits of its queue and of its key, and takes neither without the other (limiter.PB1)", () => {
  const { permits, clock, admit, granted, taken } = setup({
    concurrency: 5,
    perKey: { concurrency: 1, rate: null },
  });
  assert.equal(admit(KEY), "claiming");
  granted(({ gates }) => ({ held: gates[0]!.gate === "" ? 5 : 0 }));
  assert.equal(admit(KEY), "no-key");
  permits.called(LINE, ["k"], clock.nowMs);
  assert.deepEqual(granted({ held: 1 }).opened, [KEY]);
  assert.equal(admit(KEY), "held");
  assert.equal(admit(KEY), "claiming");
  assert.equal(admit(), "held", "without a key the queue alone counts");
  assert.deepEqual([taken.get(LINE), taken.get(KEY)], [2, 1]);
});

Deno.test("many keys of one limiter are claimed together, the rest with the next claim", () => {
  const { permits, admit, clock, granted } = setup({ perKey: { concurrency: 1, rate: null } });
  for (let key = 0; key < 40 * CLAIM_GATES_MAX / 2; key++) admit(`job/q/key-${key}`);
  const sent = permits.claims(clock.nowMs);
  assert.ok(sent.every(({ gates }) => gates.length <= CLAIM_GATES_MAX));
  assert.equal(new Set(sent.map(({ limiter }) => limiter)).size, sent.length);
  for (const { limiter } of sent) permits.failed(limiter, clock.nowMs);
  assert.ok(granted({}).claims.length > 0 || !permits.hasClaims);
});

Deno.test("unused permits are returned after a while (limiter.PG3), and an idle key is dropped (limiter.PB3)", () => {
  const { permits, admit, end, granted, pass } = setup({ perKey: { concurrency: 3, rate: null } });
  admit(KEY);
  granted({ held: 3 });
  admit(KEY);
  pass(2 * PERMIT_IDLE_MS + 200);
  assert.deepEqual(granted({}).claims[0]?.gates[0]?.keep, 1, "one is in use");
  end(KEY);
  pass(3 * PERMIT_IDLE_MS);
  assert.equal(granted({}).claims[0]?.gates[0]?.keep, 0);
  pass(200);
  assert.equal(permits.size, 0);
});

Deno.test("permits that others want are returned as attempts end", () => {
  const { admit, end, granted, pass } = setup({ concurrency: 4 });
  admit();
  granted({ held: 4 });
  for (let at = 0; at < 4; at++) admit();
  pass(500);
  admit();
  granted({ held: 4, share: 2 });
  end();
  assert.equal(admit(), "no-queue", "its share is two");
  assert.equal(
    granted(({ gates }) => ({ held: gates[0]!.keep, share: 2 })).claims[0]?.gates[0]?.keep,
    3,
  );
});

Deno.test("after a time without a valid lease unconfirmed permits are not used (limiter.PG2)", () => {
  const { admit, granted, clock, permits } = setup({ concurrency: 4 });
  admit();
  granted({ held: 4 });
  assert.equal(admit(), "held");
  clock.nowMs += PERMIT_TRUST_MS + 1;
  assert.equal(admit(), "claiming");
  assert.deepEqual(granted({ held: 3 }).claims[0]?.gates[0]?.keep, 1, "what runs is there");
  assert.equal(admit(), "held");
  permits.review(clock.nowMs, { trusted: false });
});

Deno.test("a start admits one attempt, from its time on; a waiting job is woken then (limiter.HS1)", () => {
  const { permits, admit, granted, clock } = setup({ rate: { limit: 10, perMs: 1_000 } });
  assert.equal(admit(), "claiming");
  const starts = [{ inMs: 0, atMs: 7, count: 1 }, { inMs: 50, atMs: 57, count: 1 }];
  assert.deepEqual(granted({ starts, nextInMs: 100 }).opened, [LINE]);
  assert.deepEqual([admit(), admit()], ["held", "no-queue"]);
  assert.equal(permits.wakeAtMs, clock.nowMs + 50);
  clock.nowMs += 50;
  assert.deepEqual(permits.woken(clock.nowMs), [LINE]);
  assert.equal(admit(), "held");
  permits.returned(LINE, clock.nowMs);
  assert.equal(admit(), "held", "the start that was not used");
  assert.equal(permits.refusalOf(LINE, clock.nowMs), "rate");
});

Deno.test("starts that no job waits for are returned", () => {
  const { admit, granted, pass } = setup({ rate: { limit: 10, perMs: 1_000 } });
  admit();
  granted({ starts: [{ inMs: 0, atMs: 7, count: 2 }, { inMs: 20, atMs: 27, count: 1 }] });
  admit();
  pass(300);
  assert.deepEqual(granted({}).claims[0]?.gates[0]?.unused, [[7, 1], [27, 1]]);
});

Deno.test("throttled keys need no claims and no limits until their next starts (limiter.PB5)", () => {
  const HOUR_MS = 3_600_000;
  const perKey = { concurrency: null, rate: { limit: 1, perMs: HOUR_MS } };
  const { permits, admit, granted, pass, clock } = setup({ perKey });
  const keys = Array.from({ length: PERMIT_GATES_MAX + 1 }, (_, at) => `${KEY}${at}`);
  const nextMs = clock.nowMs + HOUR_MS;
  assert.deepEqual(keys.map((key) => admit(key)).slice(-2), ["claiming", "claiming"]);
  while (permits.hasClaims) assert.deepEqual(granted({ nextInMs: HOUR_MS }).opened, []);
  assert.deepEqual(permits.review(clock.nowMs, { trusted: true }), []);
  pass(5_000);
  assert.ok(keys.every((key) => admit(key) === "no-key"));
  assert.deepEqual([permits.size, permits.hasClaims], [0, false]);
  assert.deepEqual(permits.woken(nextMs - RATE_LEAD_MS), []);
  assert.equal(permits.refusalOf(keys[0]!, clock.nowMs), "rate");

  permits.called(LINE, ["k0"], clock.nowMs);
  assert.deepEqual(granted({ nextInMs: 0 }).opened, [keys.shift()], "a start was returned");
  assert.deepEqual(permits.woken(nextMs).sort(), keys.sort());
});

Deno.test("no job waits with its slot for a limiter that is slow, or has not answered", () => {
  const { permits, admit, pass, clock } = setup({ concurrency: 5 });
  assert.equal(admit(), "claiming");
  const [claim] = permits.claims(clock.nowMs);
  pass(CLAIM_WAIT_MS);
  assert.deepEqual([permits.isClaiming(LINE, clock.nowMs), admit()], [false, "no-queue"]);
  permits.failed(claim!.limiter, clock.nowMs);
  assert.equal(admit(), "no-queue");
});

Deno.test("starts that were not used in time are returned, and make no larger burst (limiter.HS3, limiter.HS4)", () => {
  const { admit, granted, pass, clock } = setup({ rate: { limit: 10, perMs: 1_000, burst: 1 } });
  admit();
  granted({ starts: [0, 100, 200, 300].map((ms) => ({ inMs: ms, atMs: ms, count: 1 })) });
  const answers = [190, 20, 80].map((ms) => (clock.nowMs += ms, admit()));
  assert.deepEqual(answers, ["held", "no-queue", "held"]);
  pass(1);
  assert.deepEqual(granted({}).claims[0]?.gates[0]?.unused, [[0, 1]]);
});

Deno.test("a node without a free slot returns the permit that it has waited for, and wants no other (limiter.PG4)", () => {
  const { admit, granted, pass } = setup({ concurrency: 1 });
  admit();
  granted({ held: 1 });
  pass(100);
  assert.deepEqual(granted({}).claims[0]?.gates.map(({ keep, want }) => [keep, want]), [[0, 0]]);
});

Deno.test("starts of a low rate are claimed ahead only while slots wait for them (limiter.HS5)", () => {
  const cases = [[[0, 0, 0], true], [[300, 300, 300], false], [[0, 300, 0, 0], false]] as const;
  for (const [slotsAfterMs, claimsAhead] of cases) {
    const { permits, admit, granted, pass } = setup({ rate: { limit: 1, perMs: 1_000 } });
    for (const ms of [0, ...slotsAfterMs.map((ms) => 1_000 + ms)]) {
      pass(ms);
      assert.equal(admit(), "claiming");
      granted({ starts: [{ inMs: 0, atMs: ms, count: 1 }], nextInMs: 1_000 });
      assert.deepEqual([admit(), admit()], ["held", "no-queue"]);
    }
    pass(900);
    assert.equal(permits.hasClaims, claimsAhead);
  }
});

Deno.test("new limits keep held permits; without limits all are dropped", () => {
  const { permits, admit, granted, clock } = setup({ concurrency: 4 });
  admit();
  granted({ held: 4 });
  admit();
  const base = { queue: "q", version: 2, rate: null, perKey: UNLIMITED };
  permits.limit(LINE, { ...base, concurrency: 2 }, clock.nowMs);
  const [claim] = granted({ held: 4 }).claims;
  assert.deepEqual([claim?.version, claim?.limits.concurrency], [2, 2]);
  assert.equal(admit(), "held");
  permits.limit(LINE, { ...base, concurrency: null }, clock.nowMs);
  assert.deepEqual([permits.size, permits.isShared(LINE)], [0, false]);
});

Deno.test("returned permits are reported until the limiter has confirmed it, and dropped then (limiter.PB4)", () => {
  const { permits, admit, end, granted, pass, clock } = setup({ concurrency: 1 });
  admit();
  granted({ held: 1 });
  admit();
  end();
  for (let tries = 0; tries < 3; tries++) {
    pass(2 * PERMIT_IDLE_MS);
    const [claim, ...others] = permits.claims(clock.nowMs);
    assert.deepEqual([claim?.gates[0]?.keep, others], [0, []]);
    permits.failed(claim!.limiter, clock.nowMs);
  }
  pass(2 * PERMIT_IDLE_MS);
  granted({ held: 0 });
  pass(200);
  assert.deepEqual([permits.size, permits.claims(clock.nowMs)], [0, []]);
});

Deno.test("a key whose start was returned doesn't wait for the later one that it was told of (limiter.PB5)", () => {
  const perKey = { concurrency: null, rate: { limit: 1, perMs: 3_600_000 } };
  const { permits, admit, granted, pass, clock } = setup({ perKey });
  admit(KEY);
  granted({ nextInMs: 3_600_000 });
  permits.called(LINE, ["k"], clock.nowMs);
  assert.deepEqual(granted({ nextInMs: 0 }).opened, [KEY]);
  pass(5_000);
  assert.equal(admit(KEY), "claiming");
});

Deno.test("any number of keys have permits; only a slow limiter makes the queue wait (limiter.PB3)", () => {
  const { permits, admit, granted, clock } = setup({ perKey: { concurrency: 1, rate: null } }, {
    gatesMax: 4,
  });
  for (let at = 0; at < 20; at++) {
    assert.equal(admit(`${KEY}${at}`), "claiming");
    granted({ held: 1 });
    assert.equal(admit(`${KEY}${at}`), "held");
  }
  for (let at = 20; at < 999; at++) admit(`${KEY}${at}`);
  const claims = permits.claims(clock.nowMs);
  clock.nowMs += CLAIM_WAIT_MS;
  assert.deepEqual([admit(KEY), permits.size], ["no-queue", 999]);
  for (const { limiter } of claims) permits.answered(limiter, [], clock.nowMs);
  assert.ok(permits.review(clock.nowMs, { trusted: true }).includes(LINE));
  assert.equal(admit(KEY), "claiming");
});

Deno.test("only the only node keeps the permit of a key that comes again and again (limiter.PB7)", () => {
  for (const isOnly of [true, false]) {
    const { admit, end, granted, pass } = setup({ perKey: { concurrency: 1, rate: null } }, {
      isOnlyNode: () => isOnly,
    });
    const answers = Array.from({ length: 4 }, () => {
      const answer = admit(KEY);
      granted({ held: 1 });
      if (answer !== "held") admit(KEY);
      end(KEY);
      pass(100);
      granted({});
      pass(100);
      return answer;
    });
    assert.equal(answers.filter((answer) => answer === "claiming").length, isOnly ? 2 : 4);
  }
});
