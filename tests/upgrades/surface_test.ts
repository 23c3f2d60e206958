/** What programs in Python, Go and SQL called in earlier releases is still there. tools/surface_test.ts has the rest. */
import assert from "node:assert/strict";
import { isInstalled } from "../../tools/programs.ts";
import { readAllKept } from "../surface/kept.ts";
import { lost } from "../surface/shape.ts";
import { OTHER_LANGUAGES } from "../surface/surface.ts";

for (const [kind, { read, needs }] of Object.entries(OTHER_LANGUAGES)) {
  Deno.test(
    `nothing is gone of what users call: ${kind}`,
    { ignore: !isInstalled(needs) },
    async () => {
      const now = await read();
      assert.deepEqual((await readAllKept(kind)).flatMap((then) => lost(then, now)), []);
    },
  );
}
