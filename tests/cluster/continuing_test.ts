/** A job that continues as new on three real nodes, while it gets signals and its owners are killed. */
import assert from "node:assert/strict";
import { actorId, shardOf } from "../../runtime/ids.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig, SHARDS } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { LONG, NODE_NAMES } from "../support/test_length.ts";

const { runs, perRun, kills } = LONG
  ? { runs: 100, perRun: 50, kills: 10 }
  : { runs: 20, perRun: 5, kills: 1 };
const SIGNALS = runs * perRun;
const ID = actorId("collector");

/** Repeats the signal at any node until it is acknowledged; true if it was there already. */
function send(rig: ClusterRig, n: number): Promise<boolean> {
  return eventually(async () => {
    const request = { json: n, headers: { "idempotency-key": `item-${n}` } };
    const answer = await rig.anyone.send(`/job/${ID}/signal/item`, request).catch(() => undefined);
    return answer !== undefined && answer.status < 300 ? answer.status === 200 : undefined;
  }, { what: `signal ${n} acknowledged` });
}

Deno.test(
  `a job continues ${runs} times, and handles ${SIGNALS} signals once and in order, while its node is killed ${kills} times`,
  { ignore: !await hasRedis() },
  async () => {
    await using rig = await ClusterRig.start(NODE_NAMES, { inline: ["collector"] });
    await rig.untilBalanced();
    const payload = { runsLeft: runs, perRun, seen: [] };
    await rig.anyone.submit({ id: ID, name: "collector", payload });

    let sent = 0;
    const sendUpTo = async (end: number) => {
      for (; sent < end; sent++) await send(rig, sent);
    };
    for (let kill = 1; kill <= kills; kill++) {
      const end = Math.floor(SIGNALS * kill / (kills + 1));
      await sendUpTo(end - 2 * perRun);
      const owner = (await rig.untilBalanced()).get(shardOf(ID, SHARDS));
      const victim = rig.nodes.find(({ name }) => name === owner)!;
      await sendUpTo(end);
      // The signals go on, so that the kill may hit one of them, a wait or a handover.
      const sending = sendUpTo(end + 2 * perRun);
      await new Promise((resolve) => setTimeout(resolve, Math.random() * 20));
      await victim.process.end("SIGKILL");
      await sending;
      assert.ok(await send(rig, end - 2 * perRun), "a later run knows the signal's key");
      if (kill < kills) await rig.restart(victim);
      else rig.forget(victim);
    }
    await sendUpTo(SIGNALS);

    const { result, attempts } = await rig.anyone.reach(ID, "completed");
    assert.deepEqual(result, Array.from({ length: SIGNALS }, (_, n) => n));
    assert.match(attempts[0]!.error!.message, new RegExp(`with run ${runs + 1}$`));
  },
);
