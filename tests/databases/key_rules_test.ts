/** The rules of unique and ordered keys, on PostgreSQL. */
import { checkKeyRules } from "../scenarios/key_rules.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";

Deno.test("keys keep their rules on PostgreSQL", { ignore: !HAS_POSTGRES }, async (test) => {
  await using postgres = await PostgresProcess.start();
  await checkKeyRules(test, postgres.url);
});
