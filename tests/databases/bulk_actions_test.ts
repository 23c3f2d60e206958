import { compareBulkActions } from "../scenarios/bulk_actions.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";

Deno.test(
  "commands on many jobs match a plain filter on PostgreSQL",
  { ignore: !HAS_POSTGRES },
  async () => {
    await using server = await PostgresProcess.start();
    await compareBulkActions(server.url);
  },
);

Deno.test(
  "commands on many jobs match a plain filter on MongoDB",
  { ignore: !HAS_MONGODB },
  async () => {
    await using server = await MongoProcess.start();
    await compareBulkActions(server.url);
  },
);
