/** In an ordered key, a job takes the place of the submission that replaces it (order.T12). */
import assert from "node:assert/strict";
import { decodeJob } from "../../actors/job/codec.ts";
import { relayJob } from "../../actors/job/submitting/relay.ts";
import { sharedKeyHash } from "../../actors/unique/names_driver.ts";
import { actorId } from "../../runtime/ids.ts";
import { submitOne } from "../../services/jobs/submit/lists.ts";
import { commandNode } from "../support/command_node.ts";

const PAGE = { concurrencyKey: "page" };
const RULES = {
  replace: { unique: { key: "save", onConflict: "replace" } },
  "replace and an id": { id: "save", unique: { key: "save", onConflict: "replace" } },
  "queue-one": { unique: { key: "save", onConflict: "queue-one" } },
  debounce: { debounce: { key: "save", wait: "1s" } },
  throttle: { throttle: { key: "save", every: "1s" } },
} as const;

/** The key is held until `finish`, which returns what has run. */
async function heldKey() {
  const ran: unknown[] = [];
  const note = (_ctx: unknown, payload: unknown) => void ran.push(payload);
  const { client, pass, world, nowMs } = commandNode(
    { note, digest: { collect: { wait: "5s" }, run: note }, holds: (ctx) => ctx.waitFor("go") },
    { queues: { default: { perKey: { ordered: true } } } },
  );
  const holder = await client.submit("holds", null, PAGE);
  await pass("1s");
  const { spec } = decodeJob((await world.system.read(actorId(holder.id)))!);
  return {
    pass,
    turnOf: async (id: string) => decodeJob((await world.system.read(actorId(id)))!).turn,
    submit: (name: string, payload: unknown, options = {}) =>
      client.submit(name, payload, { ...PAGE, ...options }),
    /** As SQL submits with `queue-one`. The relay begins a second later. */
    async fromSql(payload: string) {
      const gate = { mode: "unique", windowMs: null, ...RULES["queue-one"].unique } as const;
      const id = actorId(`${sharedKeyHash(gate)}@${payload}`);
      const job = { ...spec, name: "note", payload: JSON.stringify(payload) };
      const relay = { ...relayJob(job, { id, gate, nowMs: nowMs() }), runAtMs: nowMs() + 1_000 };
      const naming = { kind: "own", id: `relay-${payload}` } as const;
      await Promise.all([submitOne(world.jobs, { spec: relay, naming }), pass("100ms")]);
    },
    async finish() {
      await pass("2s");
      await holder.signal("go");
      await pass("10s");
      return ran;
    },
  };
}

for (const [rule, options] of Object.entries(RULES)) {
  Deno.test(`with ${rule}, a replacement overtakes no job`, async () => {
    const { finish, pass, submit } = await heldKey();
    await submit("note", "old", options);
    await submit("note", "delete");
    await pass("1s");
    await submit("note", "new", options);
    await submit("note", "publish");
    assert.deepEqual(await finish(), ["delete", "new", "publish"]);
  });
}

Deno.test("a replacement from SQL has the place of its call, although its relay runs later", async () => {
  const { finish, fromSql, submit } = await heldKey();
  await fromSql("old");
  await submit("note", "delete");
  await fromSql("new");
  await submit("note", "publish");
  assert.deepEqual(await finish(), ["delete", "new", "publish"]);
});

Deno.test("an item doesn't overtake a replacement from SQL", async () => {
  const { finish, fromSql, pass, submit } = await heldKey();
  await fromSql("old");
  await submit("digest", 1);
  await fromSql("new");
  await pass("2s");
  await submit("digest", 2);
  assert.deepEqual(await finish(), [[1], "new", [2]]);
});

Deno.test("a job that nothing follows keeps its turn, so steady replacements can't starve it", async () => {
  const { finish, pass, submit, turnOf } = await heldKey();
  const { id } = await submit("note", "old", RULES.replace);
  await submit("note", "delete");
  await submit("note", "new", RULES.replace);
  const turn = await turnOf(id);
  await pass("1s");
  await submit("note", "newest", RULES.replace);
  assert.deepEqual(await turnOf(id), turn);
  assert.deepEqual(await finish(), ["delete", "newest"]);
});

Deno.test("a job that has a reserved place is followed by what came before its relay ran", async () => {
  const { finish, fromSql, pass, submit } = await heldKey();
  await fromSql("old");
  await submit("note", "delete");
  await fromSql("new");
  await submit("note", "publish");
  await pass("2s");
  await submit("note", "newest", RULES["queue-one"]);
  assert.deepEqual(await finish(), ["delete", "publish", "newest"]);
});
