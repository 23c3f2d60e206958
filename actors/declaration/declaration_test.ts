import assert from "node:assert/strict";
import {
  decide,
  type Declaration,
  declaredOptions,
  declaredQueue,
  firstDeclaration,
  type Standing,
  standingOf,
} from "./declaration.ts";

const FIRST = firstDeclaration({ handler: "mail", namespaces: null }, 0);

/** After a sighting of these versions, the newest first. */
function seen(before: Declaration, versions: string[], missed?: number): Declaration {
  return decide(
    before,
    { live: versions.map((version) => ({ version, queue: version })), missed },
    5,
  );
}

Deno.test("decide() takes the newest unknown version, and no other that was alive beside it", () => {
  const after = seen(FIRST, ["b", "a"]);
  assert.equal(after.version, "b");
  assert.equal(seen(after, ["a", "b"]), after);
  assert.equal(seen(after, ["a"]), after);
  assert.equal(seen(after, ["", "a"]), after);
});

Deno.test("decide() rolls back to the latest earlier version once the present one was missed", () => {
  const c = seen(seen(seen(FIRST, ["a"]), ["b"]), ["c"]);
  assert.equal(seen(c, ["a", "c"], c.revision), c);
  assert.equal(seen(c, ["a"], c.revision - 1), c);
  const back = seen(c, ["a", "b"], c.revision);
  assert.deepEqual([back.version, back.queue], ["b", "b"]);
  assert.ok(back.revision > c.revision);
  assert.equal(seen(back, ["c", "b"]), back);
});

const team = (name: string, createdAtMs: number, more: Partial<Standing> = {}): Standing => (
  { namespaces: [name], queue: `${name}.mail`, createdAtMs, isLive: true, ...more }
);

Deno.test("declaredQueue() gives each team its own queue, and others that of the first team", () => {
  const all = [team("b", 2), team("a", 1, { isLive: false })];
  assert.equal(declaredQueue(all, ["a"]), "a.mail");
  assert.equal(declaredQueue(all, ["b"]), "b.mail");
  assert.equal(declaredQueue(all, ["c"]), undefined);
  assert.equal(declaredQueue(all, null), "a.mail");
  const widened = team("a", 3, { namespaces: ["a", "z"], queue: "z" });
  assert.equal(declaredQueue([...all, widened], null), "z");
});

Deno.test("declaredQueue() lets no team redirect the jobs of a shared handler", () => {
  const shared = (queue: string | null) => team("", 9, { namespaces: null, queue });
  assert.equal(declaredQueue([team("a", 1), shared(null)], null), undefined);
  assert.equal(declaredQueue([team("a", 1), { ...shared("mail"), isLive: false }], null), "mail");
  assert.equal(declaredQueue([team("a", 1), shared("mail")], ["b"]), "mail");
});

Deno.test("a team's job options apply only in its queues, and those of a handler that exists first", () => {
  const of = (namespaces: string[] | null, isLive: boolean, priority: number): Standing => (
    { namespaces, isLive, queue: null, createdAtMs: 0, options: { priority } }
  );
  const priorities = (...all: Standing[]) =>
    ["shop.mail", "other"].map((queue) => declaredOptions(all, queue)?.priority);
  assert.deepEqual(priorities(of(["shop"], true, 1)), [1, undefined]);
  assert.deepEqual(priorities(of(null, true, 2), of(["shop"], true, 1)), [1, 2]);
  assert.deepEqual(priorities(of(null, true, 2), of(["shop"], false, 1)), [2, 2]);
});

Deno.test("job options go with their version, also if an older node has changed that", () => {
  const options = { priority: 1 };
  const stored = decide(FIRST, { live: [{ version: "a", queue: null, options }] }, 5);
  assert.equal(standingOf(stored, []).options, options);
  assert.equal(standingOf(seen(stored, ["b"]), []).options, undefined);
  assert.equal(standingOf({ ...stored, version: "b" }, []).options, undefined);
});
