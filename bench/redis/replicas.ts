/**
 * Measures what waiting for a replica costs, with one node behind a Sentinel:
 *
 *     deno run --allow-all bench/redis/replicas.ts [ROUNDS] [SECONDS]
 *
 * The sides take turns for ROUNDS rounds (default 5), after one that warms them up. Each load submits empty jobs for
 * SECONDS (default 2), and is timed until they have run.
 * @module
 */
import type { Client } from "../../tests/support/client.ts";
import { ClusterRig } from "../../tests/support/cluster_rig.ts";
import { eventually } from "../../tests/support/eventually.ts";
import { RedisWithSentinel } from "../../tests/support/redis_with_sentinel.ts";
import { quantile } from "../stats.ts";

const [rounds = 5, seconds = 2] = Deno.args.map(Number);

const SIDES = [
  { title: "no replica", replicas: 0, store: {} },
  { title: 'one replica, "local"', replicas: 1, store: { durability: "local" } },
  { title: "one replica", replicas: 1, store: {} },
];
const LOADS = [
  { title: "one call at a time", callers: 1, batch: 1 },
  { title: "50 calls at once", callers: 50, batch: 1 },
  { title: "batches of 1,000", callers: 1, batch: 1_000 },
];

/** Jobs a second. */
async function rateOf(client: Client, { callers, batch }: typeof LOADS[number]): Promise<number> {
  const completed = async () => (await client.counts()).states.completed ?? 0;
  const before = await completed();
  const jobs = Array.from({ length: batch }, () => ({ name: "noop" }));
  const beganMs = performance.now();
  let accepted = 0;
  await Promise.all(Array.from({ length: callers }, async () => {
    while (performance.now() - beganMs < 1_000 * seconds) {
      const added = batch === 1
        ? Number((await client.post(jobs[0])).status === 202)
        : (await client.bulk(jobs)).body.accepted ?? 0;
      accepted += added;
    }
  }));
  await eventually(async () => await completed() >= before + accepted || undefined, {
    what: `${accepted} completed jobs`,
  });
  return 1_000 * accepted / (performance.now() - beganMs);
}

await using stack = new AsyncDisposableStack();
const clients: Client[] = [];
for (const { replicas, store } of SIDES) {
  const redis = await RedisWithSentinel.start({ replicas });
  const rig = stack.use(await ClusterRig.on(redis, [], { config: { store } }));
  await rig.workspace.writeHandler("noop", 'export default { isolation: "inline", run() {} };');
  await rig.add("a");
  await rig.untilAgreed();
  clients.push(rig.anyone);
}
console.log(`| jobs a second: median (range) | ${SIDES.map(({ title }) => title).join(" | ")} |`);
for (const load of LOADS) {
  const rates = clients.map((): number[] => []);
  for (let round = 0; round <= rounds; round++) {
    for (const [at, client] of clients.entries()) {
      const rate = await rateOf(client, load);
      if (round > 0) rates[at]!.push(rate);
    }
  }
  const cells = rates.map((side) => {
    const [median, least, most] = [0.5, 0, 1].map((part) => Math.round(quantile(side, part)));
    return `${median} (${least}–${most})`;
  });
  console.log(`| ${load.title} | ${cells.join(" | ")} |`);
}
