import assert from "node:assert/strict";
import { VERSION } from "../../runtime/version.ts";
import { isOlder, PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import type { FeatureName } from "./features.ts";
import { VersionGate } from "./version_gate.ts";

Deno.test("versions are compared by their numbers", () => {
  assert.ok(isOlder("0.9.0", "0.10.0") && isOlder("0.2.9", "1.0.0") && isOlder("dev", "0.1.0"));
  assert.ok(!isOlder("0.3.0", "0.3.0") && !isOlder("0.3.1", "0.3.0"));
});

Deno.test("the gate is open only while every other node is known to have this release", () => {
  const isOpenBeside = (versions: (string | null)[] | undefined) =>
    new VersionGate(() => versions?.map((version) => ({ node: "b", version })))
      .allows("any" as FeatureName);
  assert.deepEqual([[], [VERSION, "99.0.0"]].map(isOpenBeside), [true, true]);
  assert.deepEqual(
    [undefined, [null], [VERSION, PREVIOUS_RELEASE]].map(isOpenBeside),
    [false, false, false],
  );
});
