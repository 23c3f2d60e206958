/** Which failed steps an automatic retry runs again, if a library of 0.10.0 has asked for that. */
import assert from "node:assert/strict";
import { type Held, only, protocolNode } from "../support/protocol_node.ts";

const DOWN = { name: "HttpError", message: "503" };
const OLD = "orrery-js/0.10.0";
const NEW = "orrery-js/0.11.0";

/** `after`: the latest step whose end the handler had got. `begun`: it has failed, and is not stored. */
type Step = readonly [name: string, after: string, end: "completed" | "failed" | "begun"];

const keyed = (name: string, key: number) => `${name} [key ${key}]`;
const [ONE, TWO, THREE] = [1, 2, 3].map((key) => keyed("pay", key)) as [string, string, string];
const CARDS: Step[] = [["card1", "", "failed"], ["card2", "card1", "begun"]];
const LOOP: Step[] = [[ONE, "", "failed"], [TWO, ONE, "begun"]];

/** A job whose first attempt has failed after these steps. Its library wants all stored errors taken back. */
async function failedOn(sdk: string, steps: readonly Step[]) {
  const node = await protocolNode();
  const workers = new Map<string, ReturnType<typeof node.workerOf>>();
  const workerOf = (sdk: string) =>
    workers.getOrInsertComputed(
      sdk,
      () => node.workerOf(`w${workers.size}`, { sdk, leaseMs: 60_000 }),
    );
  await node.submit({ retry: { attempts: 5, backoff: "fixed", base: "1s" } });
  const take = async (sdk: string) => {
    await node.pass(2_000);
    return only(await workerOf(sdk).poll());
  };
  const fail = async (sdk: string, attempt: Held, steps: readonly Step[], tries = 1) => {
    const begun = [];
    for (const [name, before, end] of steps) {
      const use = { name, turn: 1, try: tries, after: before && `step:1:${before}` };
      if (end === "begun") begun.push({ ...use, runMs: 5, agoMs: 0, error: DOWN });
      else {
        const error = end === "failed" && { error: DOWN, retryable: true };
        await workerOf(sdk).report(attempt, { kind: "step", ...use, result: "null", ...error });
      }
    }
    const rerun = steps.flatMap(([name, , end]) => end === "failed" ? [[name, 1, tries]] : []);
    await workerOf(sdk).report(attempt, { kind: "begun", steps: begun }, {
      kind: "failed",
      error: DOWN,
      ...(rerun.length > 0 && { rerun }),
    });
  };
  await fail(sdk, await take(sdk), steps);
  return { take, fail };
}

function again({ steps = [] }: { readonly steps?: readonly { name: string }[] | undefined }) {
  return steps.filter((step) => "again" in step).map(({ name }) => name);
}

const CASES: Record<string, readonly [steps: Step[], runsAgain: string[]]> = {
  "a second card": [CARDS, []],
  "a chain of fallbacks": [
    [["card", "", "failed"], ["debit", "card", "failed"], ["invoice", "debit", "begun"]],
    [],
  ],
  "the fallback of two parallel steps": [
    [["a", "", "failed"], ["b", "", "failed"], ["c", "b", "begun"]],
    [],
  ],
  "a loop whose next round has failed": [LOOP, []],
  "the fallback of an item beside others": [
    [[ONE, "", "failed"], [keyed("debit", 1), ONE, "failed"], [TWO, "", "completed"]],
    [keyed("debit", 1)],
  ],
  "parallel steps that have both failed": [
    [["a", "", "failed"], ["b", "", "failed"], ["c", "", "completed"]],
    ["a", "b"],
  ],
  "the sequel of another branch": [
    [["mail", "", "failed"], ["pack", "", "completed"], ["ship", "pack", "begun"]],
    ["mail"],
  ],
  "a loop whose next round has completed": [
    [[ONE, "", "failed"], [TWO, ONE, "completed"], [THREE, TWO, "begun"]],
    [ONE],
  ],
  "items in a pool": [[[ONE, "", "failed"], [TWO, "", "failed"], [THREE, TWO, "begun"]], [
    ONE,
    TWO,
  ]],
};

for (const [title, [steps, runsAgain]] of Object.entries(CASES)) {
  Deno.test(`the retry of an attempt of 0.10.0: ${title}`, async () => {
    const { take } = await failedOn(OLD, steps);
    assert.deepEqual(again(await take(NEW)), runsAgain);
  });
}

Deno.test("the error stays after its fallback has completed, for any worker", async () => {
  const { take, fail } = await failedOn(OLD, CARDS);
  await fail(NEW, await take(NEW), [["card2", "card1", "completed"]]);
  assert.deepEqual(again(await take(OLD)), []);
});

Deno.test("a loop's item runs again once today's library has asked for that", async () => {
  const { take, fail } = await failedOn(OLD, [[ONE, "", "failed"], [TWO, ONE, "failed"]]);
  await fail(NEW, await take(NEW), [[ONE, "", "failed"], [TWO, ONE, "failed"]]);
  assert.deepEqual(again(await take(NEW)), [ONE, TWO]);
});

Deno.test("a worker of 0.10.0 runs again what it has asked for", async () => {
  const { take } = await failedOn(OLD, LOOP);
  assert.deepEqual(again(await take(OLD)), [ONE]);
});

for (const language of ["js", "python", "go"]) {
  Deno.test(`today's library for ${language} decides itself what runs again`, async () => {
    const sdk = `orrery-${language}/0.11.0`;
    // In a history, the next step of another branch looks like a fallback.
    for (const steps of [CARDS, LOOP]) {
      const { take } = await failedOn(sdk, steps);
      assert.deepEqual(again(await take(sdk)), [steps[0]![0]]);
    }
  });
}
