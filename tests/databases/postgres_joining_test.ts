import { checkSameConfiguration } from "../scenarios/same_configuration.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { hasTestNetwork, TestNetwork } from "../support/test_network.ts";

Deno.test("machines with the same cluster.json, on PostgreSQL", {
  ignore: !HAS_POSTGRES || !await hasTestNetwork(),
}, async (test) => {
  await using network = await TestNetwork.create();
  await using server = await PostgresProcess.start({
    settings: { listen_addresses: `127.0.0.1,${network.gateway}` },
    access: [`host app app ${network.gateway}/24 scram-sha-256`],
  });
  await checkSameConfiguration(test, network, server.url.replace("127.0.0.1", network.gateway));
});
