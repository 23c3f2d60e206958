import assert from "node:assert/strict";
import { wrapCombinators } from "./combinators.ts";
import { never, Watched } from "../waits/watched.ts";

/** Like Bluebird and zone.js, it listens with functions of its own. */
const library = {
  resolve: Promise.resolve.bind(Promise),
  race: (values: Promise<unknown>[]): unknown => values.map((one) => one.then(String, String)),
};

Deno.test("a wait loses the race of a library that has taken the global name Promise", async () => {
  const native = Promise;
  Reflect.set(globalThis, "Promise", Object.assign(function () {}, library));
  const taken = Promise;
  wrapCombinators();
  Reflect.set(globalThis, "Promise", native);
  const loser = Watched.of(never());
  assert.equal(await taken.race([loser, Watched.of(native.resolve(1))]), 1);
  assert.equal(loser.interest, "lost");
  assert.deepEqual(taken.race([]), [], "other races stay the library's");
});
