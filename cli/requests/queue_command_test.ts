import assert from "node:assert/strict";
import type { Values } from "../command.ts";
import { QUEUE_COMMAND, QUEUES_COMMAND } from "./queue_command.ts";

const request = (values: Values) => QUEUES_COMMAND.request([], values, undefined!);

Deno.test("queues --pause and --resume are for all queues, or for those of --namespace", async () => {
  const pause = await request({ pause: true });
  assert.deepEqual([pause.method, pause.path, pause.body], ["POST", "/queues/pause", "{}"]);
  const resume = await request({ resume: true, namespace: "acme" });
  assert.deepEqual([resume.path, resume.body], ["/queues/resume", '{"namespace":"acme"}']);
  assert.throws(() => request({ namespace: "acme" }), /needs --pause/);
});

Deno.test("queue --burst and --key-burst go with their rates, and are shown", async () => {
  const queue = (values: Values) => QUEUE_COMMAND.request(["mail"], values, undefined!);
  const bodyOf = async (values: Values) => JSON.parse((await queue(values)).body as string);
  const given = { rate: "10/second", burst: "1" };
  const rate = { limit: 10, per: "second", burst: 1 };
  assert.deepEqual(await bodyOf(given), { rate });
  assert.deepEqual(await bodyOf({ ...given, "for-key": "a" }), { keys: { a: { rate } } });
  assert.deepEqual(await bodyOf({ rate: "none", "key-rate": "10/second", "key-burst": "1" }), {
    rate: null,
    perKey: { rate },
  });
  assert.throws(() => queue({ ...given, rate: "none" }), /--burst needs a rate limit/);
  assert.throws(() => queue({ ...given, "key-burst": "1" }), /such as --key-rate 10/);
  const perKey = { concurrency: null, rate: { limit: 2, per: "second" } };
  const answer = {
    name: "mail",
    concurrency: null,
    rate,
    perKey,
    inUse: { running: 0, starts: 0 },
  };
  assert.match((await queue({})).show(answer), /10\/second, burst 1\n.* 2\/second\n/);
});
