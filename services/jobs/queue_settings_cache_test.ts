import assert from "node:assert/strict";
import { draftOfQueue } from "../../actors/queue/behaviour.ts";
import type { QueueSettings } from "./service.ts";
import { FakeSystem } from "../../gateway/testing/fake_system.ts";
import { defaultQueueSettings } from "./queue_settings_cache.ts";
import { plainQueueCache } from "../testing/wiring.ts";

const mail: QueueSettings = { ...defaultQueueSettings("mail"), paused: true, concurrency: 5 };

Deno.test("QueueSettingsCache knows every queue: open and unlimited until someone says otherwise", () => {
  const cache = plainQueueCache([mail]);
  assert.deepEqual(cache.settings("new"), defaultQueueSettings("new"));
  assert.equal(cache.isPaused("new"), false);
  assert.deepEqual(cache.settings("mail"), mail);
  assert.equal(cache.isPaused("mail"), true);
});

Deno.test("QueueSettingsCache.apply() tells listeners of news, and of news only", () => {
  const book = plainQueueCache();
  const heard: QueueSettings[] = [];
  const stop = book.onChange((settings) => heard.push(settings));
  book.stored.apply({ settings: { ...mail, paused: false, concurrency: null }, version: 1 });
  book.stored.apply({ settings: mail, version: 2 });
  book.stored.apply({ settings: { ...mail }, version: 3 });
  assert.deepEqual(heard, [mail]);
  stop();
  book.stored.apply({ settings: { ...mail, paused: false }, version: 4 });
  assert.equal(heard.length, 1);
  assert.equal(book.isPaused("mail"), false);
});

Deno.test("QueueSettingsCache.load() reads every queue that was ever set, page by page", async () => {
  const system = new FakeSystem(0);
  system.pageMax = 2;
  for (let n = 0; n < 5; n++) system.insert(draftOfQueue({ ...mail, name: `queue-${n}` }, 0));
  const book = plainQueueCache([{ ...mail, name: "queue-3", paused: false }]);
  await book.stored.load(system);
  for (let n = 0; n < 5; n++) assert.equal(book.isPaused(`queue-${n}`), true);
});

Deno.test("QueueSettingsCache.apply() does not take older settings for news", () => {
  const book = plainQueueCache();
  const rate = { limit: 5, perMs: 1_000 };
  book.stored.apply({ settings: { ...mail, rate }, version: 3 });
  book.stored.apply({ settings: mail, version: 2 });
  assert.deepEqual(book.settings("mail").rate, rate);
  book.stored.apply({ settings: mail, version: 4 });
  assert.equal(book.settings("mail").rate, null);
});
