/**
 * RetryClasses: what the rules of tests/handlers/by_class.ts must do, wherever that runs.
 * @module
 */
import assert from "node:assert/strict";
import type { AnyHandlers, Client } from "../../sdk/typescript/client.ts";

const TRIES = { busy: 2, declined: 1, other: 1, named: 2 };

export async function assertRetriesByClass(
  client: Client<AnyHandlers>,
  name: string,
): Promise<void> {
  const cases = ["handler", "step", "replay"].flatMap((where) =>
    Object.entries(TRIES).map(async ([error, tries]) => {
      const { result, attempt } = await (await client.submit(name, { error, where })).ended();
      assert.equal(where === "step" ? result : attempt, tries, `${name}: ${error} in the ${where}`);
    })
  );
  await Promise.all(cases);
  const retry = { attempts: 3, base: 1, inherit: false };
  const own = await client.submit(name, { error: "declined", where: "handler" }, { retry });
  assert.equal((await own.ended()).attempt, 3, "rules with `inherit: false` replace the classes");
}
