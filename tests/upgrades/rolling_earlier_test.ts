/** Rolling upgrades from the releases before the last. */
import { RELEASES } from "../support/previous_release.ts";
import { rollingTest } from "./rolling.ts";

for (const from of RELEASES.slice(1)) await rollingTest(from);
