import assert from "node:assert/strict";
import { decodeJob, draftOfJob, JOB_KIND } from "../../actors/job/codec.ts";
import { specOf } from "../../actors/job/testing/samples.ts";
import { actorId, shardOf } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import type { Feature } from "../../services/versions/features.ts";
import { checkRollback } from "./rollback.ts";

const MAIL: Feature = {
  title: "mail",
  stored: {
    kind: JOB_KIND,
    preventsRollback: (snapshot) => decodeJob(snapshot).spec.name === "mail",
    advice: "let these jobs end",
  },
};

Deno.test("checkRollback() names the records that use a new feature, and no others", async () => {
  const store = new MemoryStore(new VirtualClock(), { shards: 1 });
  const findingsWith = async (name: string) => {
    const draft = draftOfJob(specOf({ name }), { id: actorId(`${name}-1`), nowMs: 1 });
    await store.apply([{ kind: "insert", draft: { ...draft, shard: shardOf(draft.id, 1) } }]);
    const findings = await Array.fromAsync(checkRollback(store, [MAIL, { title: "only sent" }]));
    return findings.map(({ level, message }) => `${level}: ${message}`);
  };
  assert.deepEqual(await findingsWith("report"), [
    `ok: nothing stored prevents a rollback to ${PREVIOUS_RELEASE}`,
  ]);
  assert.deepEqual(await findingsWith("mail"), [
    `error: ${PREVIOUS_RELEASE} does not support mail; let these jobs end (1): mail-1`,
  ]);
});
