import { handleIncident } from "../scenarios/incident.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";

Deno.test(
  "an incident is handled on PostgreSQL",
  { ignore: !HAS_POSTGRES },
  async (test) => {
    await using server = await PostgresProcess.start();
    await handleIncident(test, server.url);
  },
);

Deno.test(
  "an incident is handled on MongoDB",
  { ignore: !HAS_MONGODB },
  async (test) => {
    await using server = await MongoProcess.start();
    await handleIncident(test, server.url);
  },
);
