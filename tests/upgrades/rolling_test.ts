/** A rolling upgrade from the last release. */
import { RELEASES } from "../support/previous_release.ts";
import { rollingTest } from "./rolling.ts";

await rollingTest(RELEASES[0]!);
