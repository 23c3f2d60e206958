import assert from "node:assert/strict";
import { never, Watched } from "./watched.ts";

const open = () => Watched.of(never());
const won = () => Watched.of(Promise.resolve(1));
const failed = () => Watched.of(Promise.reject(new Error("no")));

Deno.test("a promise knows that it has lost a race, and that it is awaited again", async () => {
  const loser = open();
  assert.equal(loser.interest, "none");
  const race = Promise.race([loser.then(String).catch(String), won().then(String)]);
  assert.equal(loser.interest, "awaited");
  assert.equal(await race, "1");
  assert.equal(loser.interest, "lost");
  void (async () => await loser)();
  assert.equal(loser.interest, "awaited");
});

Deno.test("a promise is lost only if its combinator no longer needs it", async () => {
  const cases = [
    ["race", failed, "lost"],
    ["any", won, "lost"],
    ["any", failed, "awaited"],
    ["all", won, "awaited"],
    ["all", failed, "lost"],
    ["allSettled", won, "awaited"],
    ["allSettled", failed, "awaited"],
  ] as const;
  for (const [combinator, other, expected] of cases) {
    const [wait, first] = [open(), other()];
    (Promise[combinator] as (all: unknown[]) => Promise<unknown>)([wait, first]).catch(() => {});
    await new Promise((resolve) => setTimeout(resolve));
    assert.equal(wait.interest, expected, `${combinator} ${other.name}`);
  }
});

Deno.test("a promise that has lost a race stays awaited by its other listeners", async () => {
  const shared = () => {};
  const listeners: ((wait: Promise<unknown>) => unknown)[] = [
    async (wait) => await wait,
    (wait) => wait.finally(shared),
    (wait) => [wait, won()].map((one) => one.then(shared, shared)),
    (wait) => Promise.race([wait, open()]),
  ];
  for (const listen of listeners) {
    const wait = open();
    listen(wait);
    await Promise.race([wait, won()]);
    assert.equal(wait.interest, "awaited", String(listen));
  }
});
