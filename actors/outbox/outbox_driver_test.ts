import assert from "node:assert/strict";
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import { type ActorId, actorId, type ShardId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { WorkAdmission } from "../../runtime/wakeups/admission_by_kind.ts";
import { DEADLINE_ROUTE } from "../deadline/behaviour.ts";
import { draftOfJob } from "../job/codec.ts";
import { NOW_MS, specOf } from "../job/testing/samples.ts";
import { WEBHOOK_ROUTE } from "../webhook/outbox.ts";
import { webhookEventSample } from "../webhook/testing/samples.ts";
import {
  draftOfEntry,
  ITEMS_PER_MESSAGE_MAX,
  type Outbox,
  outboxBehaviour,
  type OutboxRoute,
} from "./outbox.ts";
import { OutboxDriver } from "./outbox_driver.ts";
import { AT_ONCE } from "./timing.ts";

/** `text` for each of `to`, after the entry `after`. */
interface Letter {
  readonly text: string;
  readonly to: readonly string[];
  readonly after?: string;
}
type End = MessageOutcome<unknown>["kind"];

const LETTERS: Outbox = { kind: "letter", title: "a letter", timing: AT_ONCE };
const ROUTE = {
  outbox: LETTERS,
  recipient: "reader",
  items: ({ text, to }) => to.map((name) => ({ to: actorId(name), item: text })),
  messageOf: (texts) => texts.join(),
  after: ({ after }) => after === undefined ? null : actorId(after),
} satisfies OutboxRoute<Letter, string>;

/** A driver by `route`, and what it does, line by line. */
function setup<Content, Item>(route: OutboxRoute<Content, Item>) {
  const clock = new VirtualClock(NOW_MS);
  const heard: string[] = [];
  const known = new Map<ActorId, Snapshot>();
  const held: (() => void)[] = [];
  const state = { ends: [] as End[], hold: false };
  const driver = new OutboxDriver(route, {
    clock,
    admission: new WorkAdmission(512, () => {}),
    system: {
      router: {
        send: ({ kind, id }, { lane, message }, settle) => {
          if (lane === "system") {
            const { kind, gone } = message as { readonly kind: string; readonly gone?: boolean };
            heard.push(`${kind} ${id}${gone ? ", gone" : ""}`);
            return settle({ kind: "handled" });
          }
          heard.push(`${kind} ${id}: ${JSON.stringify(message)}`);
          const end = state.ends.shift() ?? "handled";
          if (state.hold) held.push(() => settle({ kind: end }));
          else settle({ kind: end });
        },
      },
      create: ({ id }) => Promise.resolve(heard.push(`create ${id}`)),
      read: (id) => Promise.resolve(known.get(id)),
    },
  });
  const tell = (id: string, content: Content) =>
    driver.perform({ kind: "tell", content, atMs: NOW_MS }, { id: actorId(id) });
  return { clock, heard, known, held, state, tell, driver };
}

const settled = () => new Promise<void>((resume) => queueMicrotask(() => queueMicrotask(resume)));

Deno.test("an entry is told when each recipient has committed it, and else stays to be woken again (outbox.OD1)", () => {
  const { tell, heard, state } = setup(ROUTE);
  tell("1", { text: "x", to: ["a", "b"] });
  assert.deepEqual(heard.splice(0), ['reader a: "x"', 'reader b: "x"', "told 1"]);
  state.ends = ["handled", "busy"];
  tell("2", { text: "x", to: ["a", "b"] });
  assert.deepEqual(heard.splice(0), ['reader a: "x"', 'reader b: "x"']);
  tell("2", { text: "x", to: ["a", "b"] });
  assert.equal(heard.at(-1), "told 2");
  heard.length = 0;
  tell("3", { text: "x", to: [] });
  assert.deepEqual(heard, ["told 3"]);
});

Deno.test("an entry that is being told is not told beside that", () => {
  const { tell, heard, state, held } = setup(ROUTE);
  state.hold = true;
  for (let times = 0; times < 2; times++) tell("1", { text: "x", to: ["a"] });
  held.shift()!();
  assert.deepEqual([heard, held], [['reader a: "x"', "told 1"], []]);
});

Deno.test("messages that come for a recipient meanwhile travel together, so many at most (outbox.OD2)", () => {
  const { tell, heard, state, held } = setup(ROUTE);
  state.hold = true;
  for (let n = 0; n < ITEMS_PER_MESSAGE_MAX + 3; n++) tell(`${n}`, { text: "x", to: ["a"] });
  const counts = () =>
    heard.filter((line) => line.startsWith("reader")).map((line) => line.split(",").length);
  assert.deepEqual(counts(), [1]);
  while (held.length > 0) held.shift()!();
  assert.deepEqual(counts(), [1, ITEMS_PER_MESSAGE_MAX, 2]);
});

Deno.test("a missing recipient may still come, is made, or need not hear, as its route says", async () => {
  const made = draftOfJob(specOf(), { id: actorId("a"), nowMs: NOW_MS });
  const cases: [{ whenMissing?: () => typeof made | null }, string[]][] = [
    [{}, ["told 1, gone"]],
    [{ whenMissing: () => null }, ["told 1"]],
    [{ whenMissing: () => made }, ["create a", 'reader a: "x"', "told 1"]],
  ];
  for (const [part, then] of cases) {
    const { tell, heard, state } = setup({ ...ROUTE, ...part });
    state.ends = ["missing"];
    tell("1", { text: "x", to: ["a"] });
    await settled();
    assert.deepEqual(heard, ['reader a: "x"', ...then]);
  }
});

Deno.test("a route may deliver by a function, and its entry is told only when that has succeeded", async () => {
  const calls: string[] = [];
  const deliver = (to: ActorId, texts: readonly string[]) =>
    calls.push(`${to}: ${texts}`) === 1 ? Promise.reject(new Error("busy")) : Promise.resolve();
  const { tell, heard } = setup({ outbox: LETTERS, items: ROUTE.items, deliver });
  for (const expected of [[], ["told 1"]]) {
    tell("1", { text: "x", to: ["a"] });
    await settled();
    assert.deepEqual(heard, expected);
  }
  assert.deepEqual(calls, ["a: x", "a: x"]);
});

Deno.test("an entry waits for the one before it that is at work here, and fails with it (outbox.OD3)", () => {
  for (const end of ["handled", "unknown"] as const) {
    const { tell, heard, state, held } = setup(ROUTE);
    Object.assign(state, { hold: true, ends: [end] });
    tell("1", { text: "x", to: ["a"] });
    tell("2", { text: "y", to: ["a"], after: "1" });
    assert.deepEqual(heard.splice(0), ['reader a: "x"']);
    held.shift()!();
    assert.deepEqual(heard, end === "handled" ? ["told 1", 'reader a: "y"'] : []);
  }
});

Deno.test("an entry has the one before it woken that is at work nowhere, and waits for its end (outbox.OD3)", async () => {
  const { tell, heard, known, clock } = setup(ROUTE);
  const draft = draftOfEntry(LETTERS, { id: actorId("1"), content: "x", nowMs: NOW_MS });
  const first = { ...draft, shard: 0 as ShardId, version: 1 };
  known.set(first.id, first);
  tell("2", { text: "y", to: ["a"], after: "1" });
  await settled();
  assert.deepEqual(heard.splice(0), ["wake 1"]);
  const over = { content: "x", createdAtMs: first.createdAtMs, momentsMs: [], overAtMs: NOW_MS };
  known.set(first.id, { ...first, ...outboxBehaviour(LETTERS).encode(over) });
  clock.advance(50);
  await settled();
  assert.deepEqual(heard, ['reader a: "y"', "told 2"]);
});

Deno.test("a deadline tells its job the latest moment that has passed, also when there are two for it", () => {
  const { tell, heard, state, held } = setup(DEADLINE_ROUTE);
  state.hold = true;
  for (const id of ["order-7@deadline", "order-7@deadline-3", "order-7@deadline-4"]) tell(id, null);
  held.shift()!();
  const told = `job order-7: {"kind":"deadline","atMs":${NOW_MS}}`;
  assert.deepEqual(heard, [told, "told order-7@deadline", told]);
});

Deno.test("an event of a job goes to each of its webhooks; one that was deleted need not hear it", () => {
  const { tell, heard, state } = setup(WEBHOOK_ROUTE);
  state.ends = ["handled", "missing"];
  const news = webhookEventSample();
  tell(news.id, { news, to: ["in", "out"], after: null });
  const message = JSON.stringify({ kind: "news", events: [news] });
  assert.deepEqual(heard, [
    ...[`webhook in@webhook: ${message}`, `webhook out@webhook: ${message}`],
    `told ${news.id}`,
  ]);
});
