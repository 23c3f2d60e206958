import assert from "node:assert/strict";
import type { InstanceId, NodeName } from "../../runtime/ids.ts";
import { SESSION_RENEW_MS, SESSION_TTL_MS } from "../../runtime/limits.ts";
import { standbyOf } from "../../runtime/roster/session_notes.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { Claimant } from "../../runtime/store/port.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { refuseOldMembers } from "./old_members.ts";

const nodeOf = (boot: string): Claimant => ({ node: "b" as NodeName, boot: boot as InstanceId });

function setup() {
  const clock = new VirtualClock();
  const store = new MemoryStore(clock, { shards: 8 });
  const renew = (node: Claimant) => store.renew(node, { ttlMs: SESSION_TTL_MS, opening: true });
  const run = async (node: Claimant): Promise<void> => {
    await renew(node);
    clock.after(SESSION_RENEW_MS, () => void run(node));
  };
  return { clock, renew, run, check: () => refuseOldMembers({ store, clock }) };
}

Deno.test("a node doesn't start beside a member from before the previous release", async () => {
  const cases = [["0123456789abcdefv0.9.0", "0.9.0"], ["0123456789abcdef", "0.2.0 or 0.1.0"]];
  for (const [boot, version] of cases) {
    const { clock, run, check } = setup();
    await run(nodeOf(boot!));
    const refused = assert.rejects(check(), {
      code: "mismatch",
      message:
        `store.open: the store is used by b (${version}), and this version works only beside 0.10.0 ` +
        "or later: upgrade all nodes to 0.10.0 first, or stop them all before you start this one " +
        "(docs/upgrades.md)",
    });
    await clock.pass(SESSION_TTL_MS);
    await refused;
  }
});

Deno.test("a node starts at once beside the previous release, and beside an old node that is kept out", async () => {
  for (const node of [nodeOf("1v0.10.0"), nodeOf("1v0.12.0"), standbyOf(nodeOf("1v0.9.0"))]) {
    const { run, check } = setup();
    await run(node);
    await check();
  }
});

Deno.test("the session of an old node that was killed delays a start only until it lapses", async () => {
  const { clock, renew, check } = setup();
  await renew(nodeOf("1v0.9.0"));
  await Promise.all([check(), clock.pass(SESSION_TTL_MS + 500)]);
  await check();
});
