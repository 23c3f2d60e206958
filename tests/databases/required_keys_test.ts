import { checkRequiredKeys } from "../scenarios/required_keys.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";

Deno.test("PostgreSQL requires keys after the last one is revoked", {
  ignore: !HAS_POSTGRES,
}, async () => {
  await using server = await PostgresProcess.start();
  await checkRequiredKeys(server.url);
});

Deno.test("MongoDB requires keys after the last one is revoked", {
  ignore: !HAS_MONGODB,
}, async () => {
  await using server = await MongoProcess.start();
  await checkRequiredKeys(server.url);
});
