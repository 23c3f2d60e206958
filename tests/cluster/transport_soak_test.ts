import assert from "node:assert/strict";
import { settle } from "../../runtime/testing/virtual_clock.ts";
import { ZmqTransportFixture } from "../../runtime/transport/testing/zmq_transport_fixture.ts";
import { links } from "../scenarios/links.ts";

const DEADLINE_MS = 60_000;
const PEERS = 500;
/** A timer this late shows that the machine suspended the whole process, ms. */
const STALL_MS = 100;

Deno.test(`a transport opens, uses and closes connections with ${PEERS} peers`, async () => {
  const { answered, left } = await links(PEERS);
  const descriptors = [...Deno.readDirSync("/proc/self/fd")].length;
  assert.deepEqual({ answered, left }, { answered: PEERS, left: 0 });
  assert.ok(descriptors < 300, `${descriptors} descriptors are open`);
});

Deno.test("no wake-up is lost while nodes send occasional asks to each other (transport.W1)", async () => {
  const fixture = new ZmqTransportFixture();
  const nodes = await Promise.all(Array.from({ length: 6 }, (_, n) => fixture.open(`n${n}`)));
  for (const node of nodes) node.serve("echo", (body) => body);
  // A lost one shows as an ask that takes as long as the loop's longest wait, a second, although timers are punctual.
  let late = 0;
  let [beatMs, stalledMs] = [performance.now(), 0];
  const beat = setInterval(() => {
    const nowMs = performance.now();
    if (nowMs - beatMs > STALL_MS) stalledMs = nowMs;
    beatMs = nowMs;
  }, STALL_MS / 4);
  await Promise.all(nodes.map(async (node, n) => {
    for (let round = 0; round < 1_000; round++) {
      const to = nodes[(n + 1 + round % 5) % nodes.length];
      const beganMs = performance.now();
      await node.ask(to?.address ?? "", "echo", round, { deadlineMs: DEADLINE_MS });
      const isHeldUp = stalledMs > beganMs || performance.now() - beatMs > STALL_MS;
      if (performance.now() - beganMs > 900 && !isHeldUp) late++;
      if (round % 7 === n) node.forget(to?.address ?? "");
      if (round % 3 === 0) await settle();
    }
  }));
  clearInterval(beat);
  await fixture.close();
  assert.equal(late, 0, `${late} of 6000 asks took a second`);
});
