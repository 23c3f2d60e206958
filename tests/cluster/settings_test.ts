import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { changedSettings } from "../scenarios/settings.ts";

Deno.test(
  "every node acts by a queue, key, calendar, webhook or alert rule that was changed through another",
  { ignore: !await hasRedis() },
  async () => {
    const times = await changedSettings();
    assert.deepEqual(Object.keys(times), ["queue", "key", "calendar", "webhook", "alert rule"]);
  },
);
