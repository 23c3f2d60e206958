/** What programs in Python, Go and SQL called in the previous release is still there. tools/surface_test.ts has the rest. */
import assert from "node:assert/strict";
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { isInstalled } from "../../tools/programs.ts";
import { readKept } from "../surface/kept.ts";
import { lost } from "../surface/shape.ts";
import { OTHER_LANGUAGES } from "../surface/surface.ts";

for (const [kind, { read, needs }] of Object.entries(OTHER_LANGUAGES)) {
  Deno.test(
    `nothing is gone of what users call: ${kind}`,
    { ignore: !isInstalled(needs) },
    async () => {
      const now = await read();
      assert.deepEqual(lost(await readKept(PREVIOUS_RELEASE, kind), now), []);
    },
  );
}
