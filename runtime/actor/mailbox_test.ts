import assert from "node:assert/strict";
import { fc } from "../testing/fast_check.ts";
import { MAILBOX_SYSTEM_MAX, MAILBOX_USER_MAX } from "../limits.ts";
import { Mailbox, type MessagePriority } from "./mailbox.ts";

function takeAll<Item>(mailbox: Mailbox<Item>): Item[] {
  const taken: Item[] = [];
  for (let item = mailbox.take(); item !== undefined; item = mailbox.take()) taken.push(item);
  return taken;
}

Deno.test("take() keeps each priority's order and takes system messages first (actor.M1, actor.M2)", async () => {
  const lanes = fc.array(fc.constantFrom<MessagePriority>("system", "user"), {
    maxLength: 200,
    size: "max",
  });
  await fc.assert(fc.property(lanes, (lanes) => {
    const mailbox = new Mailbox<number>();
    lanes.forEach((lane, at) => mailbox.offer(lane, at));
    assert.equal(mailbox.size, lanes.length);
    const of = (wanted: MessagePriority) =>
      lanes.flatMap((lane, at) => lane === wanted ? [at] : []);
    assert.deepEqual(takeAll(mailbox), [...of("system"), ...of("user")]);
    assert.equal(mailbox.size, 0);
  }));
});

Deno.test("offer() refuses a message beyond its priority's bound; the other priority has room of its own (actor.M3)", () => {
  const mailbox = new Mailbox<number>();
  for (let at = 0; at < MAILBOX_USER_MAX; at++) assert.ok(mailbox.offer("user", at));
  assert.equal(mailbox.offer("user", -1), false);
  for (let at = 0; at < MAILBOX_SYSTEM_MAX; at++) assert.ok(mailbox.offer("system", at));
  assert.equal(mailbox.offer("system", -1), false);
  assert.ok(!takeAll(mailbox).includes(-1));
});

Deno.test("putBack() makes messages the next ones, in their order, even in a full mailbox (actor.M3)", () => {
  const mailbox = new Mailbox<number>();
  for (let at = 0; at < MAILBOX_SYSTEM_MAX; at++) mailbox.offer("system", at);
  mailbox.putBack(-2, -1);
  assert.equal(mailbox.size, MAILBOX_SYSTEM_MAX + 2);
  assert.deepEqual(takeAll(mailbox).slice(0, 3), [-2, -1, 0]);
});

Deno.test("drain() empties both priorities, system first", () => {
  const mailbox = new Mailbox<string>();
  mailbox.offer("user", "u1");
  mailbox.offer("system", "s1");
  mailbox.offer("user", "u2");
  assert.deepEqual(mailbox.drain(), ["s1", "u1", "u2"]);
  assert.equal(mailbox.take(), undefined);
});
