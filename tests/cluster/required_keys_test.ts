import { hasRedis } from "../../tools/redis.ts";
import { checkRequiredKeys } from "../scenarios/required_keys.ts";
import { RedisProcess } from "../support/redis_process.ts";

Deno.test("Redis requires keys after the last one is revoked", {
  ignore: !await hasRedis(),
}, async () => {
  await using redis = await RedisProcess.start();
  await checkRequiredKeys(redis.url);
});
