import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { CLIENT_SPAN, MOVED_JOB_RIG, movedJob } from "../scenarios/moved_job.ts";
import type { JobView } from "../support/client.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { OtlpCollector, type ReceivedSpan } from "../support/otlp_collector.ts";
import { spanNamed, treeOf } from "../support/traces.ts";

/** Without a Redis there is no cluster to test; the test command explains how to install one. */
const ignore = !await hasRedis();

Deno.test(
  "a job accepted by a, failed once on c and run by b is one trace of three service instances",
  { ignore },
  async () => {
    await using collector = OtlpCollector.start();
    await using rig = await ClusterRig.start(["a", "b", "c"], {
      ...MOVED_JOB_RIG,
      envOf: (name) => collector.env(name),
    });
    const { job, trace } = await movedJob(rig);
    const spans = await collector.until(8, ({ traceId }) => traceId === trace);

    assert.deepEqual(treeOf(spans), [
      "POST /job @a",
      "  submit default @a",
      "    process default @c error: too early",
      "    dispatch default @c",
      "      process default @b",
      "        step charge @b",
      "          authorize @b",
      "            GET @b error: " + spanNamed(spans, "GET").status.message,
    ]);
    assert.equal(spanNamed(spans, "POST /job").parentId, CLIENT_SPAN);
    assertAttributes(spans, job);
  },
);

/** The attributes required by the conventions for messaging, and the spans that need them. */
function assertAttributes(spans: readonly ReceivedSpan[], { id }: JobView): void {
  const job = { "messaging.message.id": id, "orrery.job.name": "traced" };
  const messaging = { "messaging.system": "orrery", "messaging.destination.name": "default" };
  const attributesOf = (name: string, node: string) =>
    spans.find((span) => span.name === name && span.attributes["orrery.node"] === node)
      ?.attributes ?? assert.fail(`${name} of ${node}`);
  const submit = attributesOf("submit default", "a");
  const [failed, ran] = ["c", "b"].map((node) => attributesOf("process default", node));
  const sent = attributesOf("dispatch default", "c");
  const has = (attributes: ReceivedSpan["attributes"] | undefined, more: object) => {
    const expected = { ...messaging, ...job, ...more };
    const found = Object.keys(expected).map((key) => [key, attributes?.[key]]);
    assert.deepEqual(Object.fromEntries(found), expected);
  };
  has(submit, { "messaging.operation.type": "send", "messaging.operation.name": "submit" });
  const process = { "messaging.operation.type": "process", "messaging.operation.name": "process" };
  has(failed, { ...process, "orrery.job.attempt": 1, "error.type": "RangeError" });
  has(ran, { ...process, "orrery.job.attempt": 2 });
  has(sent, { "messaging.operation.type": "send", "orrery.job.attempt": 2, "orrery.to": "b" });
  assert.deepEqual(
    spans.filter(({ name }) => /^(submit|dispatch|process)/.test(name))
      .map(({ name, kind }) => `${name.split(" ")[0]} ${kind}`).sort(),
    ["dispatch 4", "process 5", "process 5", "submit 4"],
  );
}
