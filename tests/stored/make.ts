/**
 * Records a store: `deno run -A tests/stored/make.ts VERSION sqlite|redis|postgres|mongodb`. That release's own code,
 * from git, writes the data.
 *
 * A node gets data and is killed, so that the store has running jobs.
 * @module
 */
import assert from "node:assert/strict";
import { Client } from "../support/client.ts";
import { folderOfRelease, type Release } from "../support/previous_release.ts";
import { Receiver } from "../support/receiver.ts";
import { writeRecording } from "../support/recordings.ts";
import { additionsOf, fileOf, type StoredWorld, workspaceFor } from "./releases.ts";
import { type StoreKind, STORES } from "./stores.ts";
import { fill, readAll, tellHook } from "./world.ts";

async function make(version: Release, kind: StoreKind): Promise<StoredWorld> {
  await using receiver = Receiver.start();
  await using store = await STORES[kind].start();
  await using workspace = await workspaceFor(version, { receiver, isRelease: true });
  const source = await folderOfRelease(version);
  const { node, client } = await workspace.serve({ source, store: store.url });
  const additions = additionsOf(version);
  await fill(client);
  for (const one of additions) await one.fill(client, store);
  const told = await tellHook(client, receiver);
  const { type } = told["/ops"]!.body as { type: string };
  assert.equal(
    type,
    "orrery.alert.firing",
    "opening.ts waits for the end of the last alert's incident",
  );
  const answers = await readAll(client, additions.flatMap(({ read }) => read));
  let key: string | undefined;
  // The oldest goes last, because it makes the API key that further requests would need.
  for (const one of additions.toReversed()) key = await one.finish(client, version) ?? key;
  for (const one of additions) await one.withKey?.(new Client(() => node.url, key));
  await node.end("SIGKILL");
  for (const one of additions) await one.afterKill?.(store);
  return { texts: await store.dump(), answers, told, ...(key && { key }) };
}

if (import.meta.main) {
  const [version, kind] = Deno.args as [Release, StoreKind];
  await writeRecording(fileOf(version, kind), await make(version, kind));
}
