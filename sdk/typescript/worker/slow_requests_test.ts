import assert from "node:assert/strict";
import { SlowRequests } from "./slow_requests.ts";

Deno.test("only a link that is far slower than that to another node is told", () => {
  const slow = new SlowRequests();
  const times = [["a", 97], ["b", 103], ["a", 5], ["b", 99], ["b", 103], ["a", 5]] as const;
  const told = times.flatMap(([node, ms]) => (slow.note(node, ms), slow.takeHeader() ?? []));
  assert.deepEqual(told, ["b 103"]);
});

Deno.test("a worker whose only way is slow stops trying new connections", () => {
  const slow = new SlowRequests();
  assert.equal(Array.from({ length: 200 }).filter(() => slow.note("a", 300)).length, 16);
});

Deno.test("a connection to a quick node doesn't hide one to a slow node", () => {
  const reconnectsAfter = (quick: string) => {
    const slow = new SlowRequests();
    return [slow.note("b", 800), slow.note(quick, 5), slow.note("b", 800)].at(-1);
  };
  assert.deepEqual([reconnectsAfter("a"), reconnectsAfter("b")], [true, false]);
});
