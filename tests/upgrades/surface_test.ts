/** What programs in Python, Go and SQL called in the previous release is still there. tools/surface_test.ts has the rest. */
import { isInstalled } from "../../tools/programs.ts";
import { assertOnlyIntendedBreaks } from "../surface/breaks.ts";
import { OTHER_LANGUAGES } from "../surface/surface.ts";

for (const [kind, { read, needs }] of Object.entries(OTHER_LANGUAGES)) {
  Deno.test(
    `nothing is gone of what users call: ${kind}`,
    { ignore: !isInstalled(needs) },
    async () => await assertOnlyIntendedBreaks(kind, await read()),
  );
}
