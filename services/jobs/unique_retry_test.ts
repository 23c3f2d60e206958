import assert from "node:assert/strict";
import type { JobMessage, JobReply } from "../../actors/job/messages.ts";
import { NOW_MS, specOf } from "../../actors/job/testing/samples.ts";
import { decodeUniqueKey, uniqueKeyBehaviour, uniqueKeyId } from "../../actors/unique/behaviour.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { actorId, IdMaker } from "../../runtime/ids.ts";
import { BufferedFeed } from "../events/buffered_feed.ts";
import { submitDeduplicated } from "./submit/deduplicated_submission.ts";
import { sharedKeyHash } from "../../actors/unique/names_driver.ts";
import { readSharedKey, RETRY_WAIT_MS } from "./submit/shared_key.ts";
import { retakeUniqueKey } from "./unique_retry.ts";
import { plainJobBehaviour } from "../../actors/job/testing/wiring.ts";
import { PLAIN_SUBMISSIONS, plainQueueCache } from "../testing/wiring.ts";

const GATE = { mode: "unique", key: "k", windowMs: null, onConflict: "reject" } as const;
const hash = sharedKeyHash(GATE);

/** A cancelled job of the key, in the queue `red`. */
async function setup(name?: string) {
  const system = new FakeSystem(NOW_MS).host(plainJobBehaviour()).host(uniqueKeyBehaviour);
  const deps = {
    ...PLAIN_SUBMISSIONS,
    system,
    clock: system.clock,
    ids: name ? { next: () => actorId(name) } : new IdMaker((count) => new Uint8Array(count)),
    feed: new BufferedFeed({ boot: "boot-1" }),
    queues: plainQueueCache(),
  };
  const submit = async (queue: string) => {
    const outcome = await submitDeduplicated(deps, specOf({ queue }), GATE);
    return outcome.kind === "accepted" ? outcome.record.id : assert.fail(outcome.kind);
  };
  const id = await submit("red");
  const tell = async (message: JobMessage) => {
    const outcome = await system.ref<JobMessage, JobReply>("job", actorId(id)).ask(message);
    return outcome.kind === "replied" && outcome.reply.kind;
  };
  await tell({ kind: "cancel" });
  const key = system.ref("unique", uniqueKeyId(hash));
  const stored = async () => decodeUniqueKey((await system.read(uniqueKeyId(hash)))!);
  return { system, deps, id, submit, tell, key, stored };
}

Deno.test("a retry that is held up loses the key, and is refused when it arrives (unique.Q7)", async () => {
  const { system, deps, id, submit, tell } = await setup();
  const cleared = await retakeUniqueKey(deps, id, {});
  const read = () => readSharedKey(deps, { hash, onBehalfOf: {} });
  assert.deepEqual([await read(), await read()], ["busy", "busy"]);
  system.nowMs += RETRY_WAIT_MS;
  await read();
  await submit("red");
  assert.equal(await tell({ ...cleared, kind: "retry" }), "refused");
});

Deno.test("a key ignores those who have read its job before the retry", async () => {
  const { deps, id, key, stored } = await setup();
  const before = await readSharedKey(deps, { hash, onBehalfOf: {} });
  assert.ok(before !== "busy");
  await retakeUniqueKey(deps, id, {});
  const taken = await stored();
  const holder = { ...before.holder, jobId: `${hash}@other` };
  await key.ask({ kind: "admit", ...before.read, holder, spec: specOf() });
  await key.ask({ kind: "looked", jobId: id, over: true });
  assert.deepEqual(await stored(), taken);
});

Deno.test("jobs from SQL and from handlers take their key back too", async () => {
  for (const name of [`s${"a".repeat(27)}`, "a".repeat(20)]) {
    const { deps, id, stored } = await setup(name);
    await retakeUniqueKey(deps, id, {});
    assert.equal((await stored()).holder?.retriedVersion, 2);
  }
});

Deno.test("a team isn't told the id of another team's holder", async () => {
  const { deps, id, submit } = await setup();
  await submit("blue");
  const refusal = await retakeUniqueKey(deps, id, { onBehalfOf: { namespaces: ["red"] } });
  assert.match(JSON.stringify(refusal), /held by a job in another namespace:/);
});
