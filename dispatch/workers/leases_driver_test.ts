import assert from "node:assert/strict";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { orderOf } from "../testing/dispatch_fixture.ts";
import type { LeaseTerms } from "./lease_driver.ts";
import { Leases, type LeasesOptions, type Sender } from "./leases_driver.ts";
import type { Report } from "./protocol.ts";

const SENDER = { id: "w", key: { name: "k", namespaces: null } } as Sender;

/** One attempt is held, with a lease of 10 s. */
function setup() {
  const clock = new VirtualClock();
  const stored: number[] = [];
  const wait = (_: unknown, { value }: { value: number }) => (stored.push(value), {});
  const leases = new Leases({
    clock,
    self: { boot: "a" },
    attempts: { begin() {}, ended() {}, wait },
    registry: { get() {} },
    neighbours: { endedUnreported() {} },
    mayWork: () => true,
    unheard: () => () => false,
    onLoss() {},
    endPolls() {},
    inquire() {},
  } as unknown as LeasesOptions);
  const terms = { worker: { id: "w", leaseMs: 10_000, poll: 1 }, queue: "default", ready() {} };
  const lease = leases.start({ order: orderOf(), repeated: false }, terms as unknown as LeaseTerms);
  lease.hold(clock.monotonicMs());
  return { clock, leases, lease, stored };
}

Deno.test("a repeated or delayed batch stores none of its cursors again (worker.L4)", async () => {
  const { leases, lease: { token }, stored } = setup();
  const cursor = (seq: number) =>
    ({ kind: "wait", token, seq, request: { kind: "cursor", value: seq } }) as unknown as Report;
  for (const batch of [[5, 6], [5, 6], [5, 6, 7], [6, 7, 8], [8], [5, 6]]) {
    const verdicts = await leases.report(SENDER, batch.map(cursor));
    assert.deepEqual(verdicts, batch.map(() => ({ verdict: "ok" })));
  }
  assert.deepEqual(stored, [5, 6, 7, 8]);
});

Deno.test("a heartbeat that was held up renews a lease from when it was sent", async () => {
  const { clock, leases, lease } = setup();
  await clock.pass(5_000);
  for (const ageMs of [3_000, 4_000]) {
    leases.heartbeat(SENDER, { held: [lease.token], finishedPoll: 1 }, ageMs);
  }
  await clock.pass(6_800);
  assert.equal(lease.state, "held");
  await clock.pass(400);
  assert.equal(lease.state, "ending");
});

Deno.test("heartbeats keep a lease that was taken over during its transfer, for a while (worker.L7)", async () => {
  const { clock, leases, lease } = setup();
  const stateAfter = async (seconds: number) => {
    for (let at = 0; at < seconds; at += 2) {
      await clock.pass(2_000);
      leases.heartbeat(SENDER, { held: [], finishedPoll: 0 });
    }
    return lease.state;
  };
  assert.deepEqual([await stateAfter(60), await stateAfter(600)], ["held", "ending"]);
});

Deno.test("a time-out counts from a large answer's arrival, but not from a takeover (worker.L7)", async () => {
  for (const isTakenOver of [false, true]) {
    const { clock, leases, lease } = setup();
    lease.order = { ...lease.order, timeoutMs: 1_000 };
    lease.startedAtMs = clock.wallMs();
    if (!isTakenOver) {
      leases.handOut([lease as never], {
        workerId: "w",
        isOld: false,
        chars: 500_000,
        via: "a" as never,
        nodes: [],
      });
      leases.heartbeat(SENDER, { held: [], finishedPoll: 0 });
    }
    const isStopped = async () => {
      await clock.pass(2_000);
      return leases.heartbeat(SENDER, { held: [lease.token], finishedPoll: 1 }).stop.length > 0;
    };
    assert.deepEqual([await isStopped(), await isStopped()], [isTakenOver, true]);
  }
});
