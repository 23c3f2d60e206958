/**
 * Stores of earlier releases with data of every kind: all of it is found unchanged, and goes on.
 * `tests/stored/make.ts` created them.
 */
import { assertOpens } from "../stored/opening.ts";
import { kindsOf, worldOf } from "../stored/releases.ts";
import { STORES } from "../stored/stores.ts";
import { RELEASES } from "../support/previous_release.ts";

for (const version of RELEASES) {
  for (const kind of kindsOf(version)) {
    Deno.test(
      `the ${kind} store of ${version} opens completely, and its work goes on`,
      { ignore: !STORES[kind].isInstalled },
      async () => {
        const world = await worldOf(version, kind);
        await using store = await STORES[kind].start();
        await store.restore(world.texts);
        await assertOpens(world, { url: store.url, postgres: store.postgres, version });
      },
    );
  }
}
