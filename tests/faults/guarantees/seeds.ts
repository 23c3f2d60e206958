/**
 * Runs one seed after another on a kind of store, for as long as the environment says.
 * @module
 */
import assert from "node:assert/strict";
import { runSeed, type Verdict } from "./run.ts";
import type { TestStore } from "./stores.ts";
import { folderOfRelease, type Release } from "../../support/previous_release.ts";
import { LONG } from "../../support/test_length.ts";

/** The default is a seed whose deployment leaves some nodes without the new handler. */
const FIRST_SEED = Number(Deno.env.get("ORRERY_TESTS_SEED") ?? 5);
const MINUTES = Number(Deno.env.get("ORRERY_TESTS_MINUTES") ?? (LONG ? 20 : 0));
const RELEASE = Deno.env.get("ORRERY_TESTS_RELEASE") as Release | undefined;
/** The short form shares its machine with other tests. */
const PATIENCE_MS = LONG ? 15_000 : 60_000;

function violationsOf({ violations, kept }: Verdict): string {
  const lines = [...violations].map(([guarantee, details]) =>
    `  ${guarantee}, ${details.length} times, first: ${details[0]}`
  );
  return [...lines, `  logs and record: ${kept}`].join("\n");
}

/** Registers the test for the stores that `openStore` starts, a new one for each seed. */
export function guaranteesTest(name: string, openStore: () => Promise<TestStore>): void {
  Deno.test(`the guarantees hold for random programs and faults on ${name}`, async () => {
    const untilMs = Date.now() + MINUTES * 60_000;
    const failures: string[] = [];
    let seed = FIRST_SEED;
    do {
      await using store = await openStore();
      const verdict = await runSeed(store, {
        seed,
        long: LONG,
        patienceMs: PATIENCE_MS,
        source: RELEASE && await folderOfRelease(RELEASE),
      });
      const broken = verdict.violations.size > 0;
      const line = `seed ${seed} on ${name}: ${verdict.summary}` +
        (broken ? `\n${violationsOf(verdict)}` : ", no violation");
      if (LONG) console.log(line);
      if (broken) failures.push(line);
      seed++;
    } while (Date.now() < untilMs);
    assert.ok(failures.length === 0, failures.join("\n"));
  });
}
