/** Ordered keys on three real nodes, of which one is killed while jobs are submitted and run. */
import assert from "node:assert/strict";
import { ORDERED_KEY_KIND } from "../../actors/order/behaviour.ts";
import { ORDER_OUTBOX } from "../../actors/order/outbox.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig, type RigNode, SHARDS } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { LONG } from "../support/test_length.ts";

const KEYS = Array.from({ length: 1_000 }, (_, at) => `key-${at}`);
/** Each wave has two jobs of every key. */
const WAVES = LONG ? 20 : 2;
const KEYS_PER_REQUEST = 100;
const QUEUE = "ordered";

function jobOf(key: string, n: number) {
  return {
    id: `${key}-${n}`,
    name: "in-order",
    payload: { key, n },
    queue: QUEUE,
    concurrencyKey: key,
    priority: n % 10,
    retry: { attempts: 30, backoff: "fixed", base: 50 },
  };
}

/** Repeats the whole request at the next node until it has every job, as a consumer of a message broker would. */
async function submit(nodes: readonly RigNode[], jobs: readonly unknown[], first: number) {
  await eventually(async () => {
    const answer = await nodes[first++ % nodes.length]!.client.bulk(jobs).catch(() => undefined);
    return answer?.body.errors?.every(({ status }) => status === 409) || undefined;
  }, { what: "an accepted batch" });
}

/** One request waits for `held`, so that the wave can't be over before that. */
function submitWave(
  nodes: readonly RigNode[],
  wave: number,
  held?: Promise<void>,
): Promise<unknown> {
  return Promise.all(Array.from({ length: KEYS.length / KEYS_PER_REQUEST }, async (_, at) => {
    if (at === 0) await held;
    const keys = KEYS.slice(at * KEYS_PER_REQUEST, (at + 1) * KEYS_PER_REQUEST);
    const jobs = keys.flatMap((key) => [jobOf(key, 2 * wave), jobOf(key, 2 * wave + 1)]);
    return submit(nodes, jobs, at + wave);
  }));
}

/** A job begins only after the one before it has ended well, and never after a later one. */
function assertInOrder(key: string, lines: readonly string[][]): void {
  let [current, hasEnded] = [0, false];
  for (const [, n, what] of lines) {
    if (Number(n) === current + 1 && hasEnded) [current, hasEnded] = [current + 1, false];
    assert.equal(Number(n), current, `${key}: ${lines.map((line) => line.slice(1, 3).join(" "))}`);
    hasEnded = what === "end";
  }
  assert.deepEqual([current, hasEnded], [2 * WAVES - 1, true], key);
}

Deno.test(
  "1,000 ordered keys keep their order when attempts fail and one of three nodes is killed",
  {
    ignore: !await hasRedis(),
  },
  async () => {
    await using rig = await ClusterRig.start(["a", "b", "c"], { inline: ["in_order"] });
    const [a, , victim] = rig.nodes as [RigNode, RigNode, RigNode];
    await rig.untilBalanced();
    await a.client.send(`/queue/${QUEUE}`, { method: "PUT", json: { perKey: { ordered: true } } });
    for (const { client } of rig.nodes) await client.get(`/queue/${QUEUE}`);
    await submit(rig.nodes, [{ ...jobOf("blocked", 0), delay: "1d" }, jobOf("blocked", 1)], 0);

    let killedAtMs = 0;
    for (let wave = 0; wave < WAVES; wave++) {
      const killed = wave === WAVES / 2 ? Promise.withResolvers<void>() : undefined;
      const submitted = submitWave(rig.nodes, wave, killed?.promise);
      if (killed) {
        const stored = 2 * wave * KEYS.length + KEYS_PER_REQUEST;
        await eventually(async () => (await a.client.counts()).total > stored || undefined, {
          what: "the first jobs of the wave",
        });
        await victim.process.end("SIGKILL");
        killedAtMs = Date.now();
        killed.resolve();
      }
      await submitted;
    }
    let states: Readonly<Record<string, number>> = {};
    // Each wave gets the usual patience.
    for (let wave = 1; wave <= WAVES; wave++) {
      await eventually(async () => {
        states = (await a.client.counts()).states;
        return states["completed"]! >= 2 * wave * KEYS.length || undefined;
      }, { what: () => `wave ${wave} completed: ${JSON.stringify(states)}`, everyMs: 250 })
        .catch(async (error) => {
          for (const { id, waiting, attempts } of await a.client.list("state=pending")) {
            console.log(`${id}, after ${attempts.length} attempts: ${JSON.stringify(waiting)}`);
          }
          throw error;
        });
    }

    const lines = (await rig.workspace.ledger()).map((line) => line.split(" "));
    const byKey = Map.groupBy(lines, ([key]) => key);
    for (const key of KEYS) assertInOrder(key, byKey.get(key) ?? []);
    const failed = lines.filter(([, , what]) => what === "fail").length;
    const afterKill = lines.filter(([, , what, ms]) => what === "start" && Number(ms) > killedAtMs);
    assert.ok(failed > 0 && afterKill.length > 0);
    const soon = afterKill.filter(([, , , ms]) => Number(ms) < killedAtMs + 2_000).length;
    console.log(`${failed} attempts failed; ${soon} began within 2 s of the kill`);

    assert.equal(byKey.get("blocked"), undefined);
    assert.partialDeepStrictEqual((await a.client.job("blocked-1")).waiting, {
      blockedBy: "blocked-0",
    });
    await a.client.cancel("blocked-0");
    await a.client.reach("blocked-1", "completed");

    // The entries of the killed node's last requests wait for half a minute.
    if (!LONG) return;
    const store = await openStore(rig.redis.url, { shards: SHARDS }, { clock: systemClock });
    try {
      for (const kind of [ORDER_OUTBOX.kind, ORDERED_KEY_KIND]) {
        await eventually(async () => (await store.tallies(kind)).size === 0 || undefined, {
          what: `no ${kind} records`,
          everyMs: 500,
        });
      }
    } finally {
      await store.close();
    }
  },
);
