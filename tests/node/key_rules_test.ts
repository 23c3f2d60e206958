/** The rules of unique and ordered keys, on SQLite and Redis. */
import { hasRedis } from "../../tools/redis.ts";
import { checkKeyRules } from "../scenarios/key_rules.ts";
import { RedisProcess } from "../support/redis_process.ts";

Deno.test("keys keep their rules on SQLite", (test) => checkKeyRules(test));

Deno.test("keys keep their rules on Redis", { ignore: !await hasRedis() }, async (test) => {
  await using redis = await RedisProcess.start();
  await checkKeyRules(test, redis.url);
});
