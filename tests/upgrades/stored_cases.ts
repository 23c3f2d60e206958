/**
 * StoredCases: the tests of the stores that releases wrote. `tests/stored/make.ts` has recorded those stores.
 *
 * Each pair of a release and a kind of store belongs either to stored_test.ts or to stored_earlier_test.ts.
 * @module
 */
import assert from "node:assert/strict";
import { assertOpens } from "../stored/opening.ts";
import { kindsOf, worldOf } from "../stored/releases.ts";
import { CLUSTER_NAME } from "../stored/since_0_6.ts";
import { type StoreKind, STORES } from "../stored/stores.ts";
import { type Release, RELEASES } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

/** `main` has every release on SQLite, and the last release on every store. `earlier` has all other pairs. */
type Part = "main" | "earlier";

function partOf(version: Release, kind: StoreKind): Part {
  return kind === "sqlite" || version === RELEASES[0] ? "main" : "earlier";
}

/** Registers the tests of the stores that belong to `part`. */
export function testStores(part: Part): void {
  for (const version of RELEASES) {
    for (const kind of kindsOf(version).filter((one) => partOf(version, one) === part)) {
      const options = { ignore: !STORES[kind].isInstalled };
      const store = `the ${kind} store of ${version}`;
      Deno.test(
        `${store} opens completely, and its work goes on`,
        options,
        () => assertStoreOpens(version, kind),
      );
      if (version === "0.6.0") {
        Deno.test(
          `${store} keeps its cluster's name`,
          options,
          () => assertKeepsName(version, kind),
        );
      }
    }
  }
}

async function assertStoreOpens(version: Release, kind: StoreKind): Promise<void> {
  const world = await worldOf(version, kind);
  await using store = await STORES[kind].start();
  await store.restore(world.texts);
  await assertOpens(world, { url: store.url, postgres: store.postgres, version });
}

async function assertKeepsName(version: Release, kind: StoreKind): Promise<void> {
  await using store = await STORES[kind].start();
  await store.restore((await worldOf(version, kind)).texts);
  await using workspace = await Workspace.create({ config: { shards: 4 } });
  await assert.rejects(workspace.start({ store: store.url }), new RegExp(CLUSTER_NAME));
}
