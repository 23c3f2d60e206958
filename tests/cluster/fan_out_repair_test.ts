/** The node that owns a parent is killed while the failed items of its fan-out are repaired. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { runCli } from "../support/cli.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { LONG } from "../support/test_length.ts";

const [ITEMS, FAILED] = LONG ? [10_000, 300] : [300, 90];
const failure = (message: string) => Object.assign(new Error(message), { retryable: false });

Deno.test(`only the ${FAILED} failed items of ${ITEMS} run again, although their node is killed`, {
  ignore: !await hasRedis(),
}, async () => {
  await using rig = await ClusterRig.start(["a", "b"]);
  await rig.untilBalanced();
  const [owner, { process: { url } }] = [rig.nodes[0]!, rig.nodes[1]!];
  const [id = ""] = await rig.idsOf(owner, { prefix: "upload", count: 1 });
  const items = Array.from({ length: ITEMS }, (_, item) => item);
  const broken = items.filter((item) => item * FAILED % ITEMS < FAILED);
  const again: number[] = [];
  let isDown = true;
  let killed: Promise<unknown> | undefined;
  const embed = defineJob({
    name: "embed",
    async run(_, item: number) {
      if (isDown && broken.includes(item)) throw failure("down");
      // From here on, no item ends before the node is dead.
      if (!isDown && again.push(item) >= FAILED / 3) {
        await (killed ??= owner.process.end("SIGKILL"));
      }
      return item;
    },
  });
  const upload = defineJob({
    name: "upload",
    async run(ctx) {
      const batch = await ctx.callEach(embed, items, { concurrency: 40 });
      if (batch.failed > 0) throw failure(`${batch.failed} failed`);
      return await ctx.step(
        "collect",
        () => Array.fromAsync(batch, (one) => one.state === "completed" && one.result),
      );
    },
  });
  const logger = { warn() {}, error() {} };
  const worker = createWorker({ url, handlers: [upload, embed], concurrency: 40, logger });
  await using _ = { [Symbol.asyncDispose]: () => worker.stop({ timeout: 0 }) };
  await worker.start();
  const job = await createClient({ url }).submit("upload", null, { id });
  await assert.rejects(job.result(), new RegExp(`${FAILED} failed`));

  isDown = false;
  const repair = ["retry", id, "--from-step", "embed", "--only-failed", "--url", url];
  const { out } = await runCli(...repair, "--dry-run");
  assert.match(out, new RegExp(`${FAILED} +embed +retries the child`));
  assert.equal((await runCli(...repair)).code, 0);
  assert.deepEqual(await job.result(), items);
  const distinct = [...new Set(again)].sort((one, other) => one - other);
  console.log(`${distinct.length} of ${ITEMS} items ran again, in ${again.length} attempts`);
  assert.deepEqual(distinct, broken);
});
