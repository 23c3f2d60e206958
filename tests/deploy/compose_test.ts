/** The Compose file as Compose reads it, and its cluster.json as a node does. No container runs. */
import assert from "node:assert/strict";
import { loadConfig } from "../../config/load.ts";
import { needs, ROOT, run, shipped } from "./shipped.ts";

Deno.test(
  "the Compose file has three nodes that fit its Redis and Jaeger",
  needs("docker-compose"),
  async () => {
    const read = await run(
      ["docker-compose", "config", "--format", "json"],
      `${ROOT}deploy/compose`,
    );
    const { services } = JSON.parse(read);
    const env = { ORRERY_HTTP: "0.0.0.0:8080" };
    const loaded = loadConfig({ args: [], env, readFile: () => shipped("compose/cluster.json") });
    assert.ok(loaded.kind === "config" && !loaded.isNamed, Deno.inspect(loaded));
    const { store, security } = loaded.config;
    assert.match(services[new URL(store.url).hostname].image, /redis/);
    assert.ok(
      services.keygen.entrypoint.at(-1).endsWith(`keygen ${security.curve?.secretKeyFile}`),
    );
    for (const name of ["node1", "node2", "node3"]) {
      const { environment, volumes: [config, key] } = services[name];
      assert.match(
        services[new URL(environment.OTEL_EXPORTER_OTLP_ENDPOINT).hostname].image,
        /jaeger/,
      );
      assert.equal(config.source, `${ROOT}deploy/compose/cluster.json`);
      assert.deepEqual(key, { ...services.keygen.volumes[0], read_only: true });
    }
    const ports = Object.keys(services).flatMap((name) => services[name].ports ?? []);
    assert.deepEqual(ports.map((port) => port.host_ip), Array(4).fill("127.0.0.1"));
  },
);
