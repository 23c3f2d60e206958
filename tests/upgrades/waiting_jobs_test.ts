/** Jobs that 0.7.0 has left waiting for their parents and their ordered key. */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { defineJob } from "../../handler/define.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { job } from "../support/removal_node.ts";

const ignore = !await hasRelease("0.7.0");
const config = { queues: { default: { perKey: { ordered: true } } } };

Deno.test("an ordered key that 0.7.0 has blocked frees itself", { ignore }, async () => {
  const source = pathToFileURL(await folderOfRelease("0.7.0"));
  const ran: string[] = [];
  const handlers = [defineJob({ name: "work", run: ({ jobId }) => void ran.push(jobId) })];
  let boots = 0;
  // Each start moves the store's clock beyond the session of the node before.
  const store = new MemoryStore({ wallMs: () => boots * 3_600_000 }, { shards: 1 });
  const parts = (startMs: number) => (
    { handlers, config, store, startMs, boot: `boot-${++boots}` as InstanceId }
  );
  const old = {
    ...await import(`${source}/node/test_node/test_node.ts`),
    ...await import(`${source}/node/test_node/time_keeper.ts`),
  };
  const patience = { patienceMs: 20_000 };
  const time = new old.TimeKeeper(old.makeWorld(parts(Date.parse("2027-01-10T12:00Z"))), patience);
  const client = createClient({
    url: "http://localhost",
    fetch: (input, init) => time.fetch(new Request(input, init)),
  });
  await time.pass("1s");
  const key = { concurrencyKey: "k" };
  const jobs = [job("charge", [], { ...key, delay: "1h" }), job("ship", ["charge"], key)];
  await client.flows.submit({ upfront: true, jobs });
  for (const command of ["cancel", "retry"] as const) {
    for (const id of ["ship", "charge"]) {
      await time.pass("5s");
      await client.job(id)[command]();
    }
  }
  await time.pass("2h");
  assert.equal(ran.length, 0);

  await new TimeKeeper(makeWorld(parts(time.nowMs)), patience).pass("601s");
  assert.deepEqual(ran, ["charge", "ship"]);
});
