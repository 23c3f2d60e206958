/**
 * TwoVersions: test nodes of the previous release and of this version, which take turns on one store.
 * @module
 */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { folderOfRelease } from "./previous_release.ts";

/** One store, and a node that `start` replaces without a shutdown. */
export async function twoVersions(config: Record<string, unknown> = {}) {
  const source = pathToFileURL(await folderOfRelease(PREVIOUS_RELEASE));
  const versions = {
    old: {
      ...await import(`${source}/node/test_node/test_node.ts`),
      ...await import(`${source}/node/test_node/time_keeper.ts`),
    },
    new: { makeWorld, TimeKeeper },
  };
  let boots = 0;
  // Each start moves the store's clock beyond the session of the node before.
  const store = new MemoryStore({ wallMs: () => boots * 3_600_000 }, { shards: 1 });
  let time: TimeKeeper | undefined;
  const send: typeof fetch = (input, init) => time!.fetch(new Request(input, init));
  return {
    store,
    client: createClient({ url: "http://localhost", fetch: send }),
    pass: (span: string) => time!.pass(span),
    get: async (path: string) => await (await send(`http://localhost${path}`)).json(),
    async post(path: string, body: object, status = 200) {
      const headers = { "content-type": "application/json" };
      const init = { method: "POST", headers, body: JSON.stringify(body) };
      const answer = await send(`http://localhost${path}`, init);
      const json = await answer.json();
      assert.equal(answer.status, status, JSON.stringify(json));
      return json;
    },
    async start(version: "old" | "new", handlers: readonly object[]) {
      const { makeWorld, TimeKeeper } = versions[version];
      const startMs = time?.nowMs ?? Date.parse("2027-01-10T12:00Z");
      const boot = `boot-${++boots}` as InstanceId;
      const world = makeWorld({ handlers, config, store, startMs, boot });
      time = new TimeKeeper(world, { patienceMs: 20_000 });
      await time!.pass("1s");
    },
  };
}
