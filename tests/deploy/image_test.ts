/** The container image: one node on a volume, and a cluster that finds itself by DNS. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { createClient } from "../../sdk/typescript/client.ts";
import { keyFileText, newKeyPair } from "../../runtime/transport/zmq/key_file.ts";
import type { ClusterView } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { TestNetwork } from "../support/test_network.ts";
import { buildImage, type Image, inContainer, startContainer } from "./image.ts";
import { manifestsOf, podEnvironment } from "./manifests.ts";
import { needs, run, shipped, tempFolder } from "./shipped.ts";

const BYTES_MAX = 180e6;
const key = `orr_${"k".repeat(43)}`;
const sha256 = createHash("sha256").update(key).digest("hex");
const keys = [{ name: "test", sha256, scopes: ["read", "write"] }];
const HANDLER = `import { defineJob } from "orrery";
export default defineJob({ name: "greet", run: (_ctx, to: string) => greet(to) });`;

interface Site {
  readonly image: Image;
  readonly network: TestNetwork;
  readonly dir: string;
}

/** Mounts of files with these texts. */
function filesIn(dir: string, texts: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(texts).map(([place, text]) => {
      const path = `${dir}/${crypto.randomUUID()}`;
      Deno.writeTextFileSync(path, text);
      return [place, path];
    }),
  );
}

async function alone(test: Deno.TestContext, { image, network, dir }: Site): Promise<void> {
  // An engine fills a new volume from the image.
  await run(["cp", "-a", `${image.root}/app/data`, dir]);
  const bare = { machine: await network.add(), hostname: "one", mounts: {} };
  await assert.rejects(run(inContainer(image, bare, ["orrery", "node"])), /without an API key/);
  const files = filesIn(dir, {
    "/app/cluster.json": JSON.stringify({
      security: { keys },
      executors: { command: { allow: ["sh"] } },
    }),
    "/app/handlers/greet.ts": `${HANDLER} const greet = (to: string) => "Hello, " + to;`,
  });
  const options = {
    ...bare,
    mounts: { ...files, "/app/data": `${dir}/data` },
    env: { ORRERY_KEY: key },
  };
  const health = () => run(inContainer(image, options, image.config.Healthcheck.Test.slice(1)));
  await using node = await startContainer(image, options);
  const client = createClient({ url: node.url, key });
  const shell = (script: string) => client.submit("command", { argv: ["sh", "-c", script] });
  const output = async (script: string) =>
    (await (await shell(script)).result() as { stdout: string }).stdout.trim();

  await test.step("it is healthy, and runs a job of its own command line", async () => {
    await health();
    await run(inContainer(image, options, ["orrery", "submit", "greet", '"you"', "--id", "hi"]));
    assert.equal(await client.job("hi").result(), "Hello, you");
  });
  await test.step("it is unprivileged, on a read-only root", async () => {
    assert.match(await output("touch /var/tmp/x 2>&1; id -u"), /Read-only.*\n10001$/);
  });
  await test.step("a zombie is reaped", async () => {
    const orphan = await output("sleep 0.1 >/dev/null 2>&1 & echo $!");
    const processes = `/proc/${node.pid}/root/proc`;
    assert.ok(Number(orphan) > 1 && existsSync(`${processes}/1`));
    await eventually(() => !existsSync(`${processes}/${orphan}`) || undefined, {
      what: "no zombie",
    });
  });
  await test.step("SIGTERM drains, and the volume keeps the job", async () => {
    const job = await shell("cd /app/data; touch begun; until [ -e go ]; do sleep 0.1; done");
    await eventually(() => existsSync(`${dir}/data/begun`) || undefined, { what: "its start" });
    Deno.kill(node.pid, "SIGTERM");
    await node.logged("node.draining");
    await Deno.writeTextFile(`${dir}/data/go`, "");
    assert.equal((await node.status).code, 0);
    await assert.rejects(health(), /ECONNREFUSED/);
    await run(inContainer(image, options, ["orrery", "doctor"]));
    await using _again = await startContainer(image, options);
    assert.deepEqual((await job.get()).attempts?.map(({ outcome }) => outcome), ["ok"]);
  });
}

/** Two nodes get the variables of the manifests, and a third leaves its name and address to the image. */
async function together({ image, network, dir }: Site): Promise<void> {
  const { gateway } = network;
  const machines = [await network.add(), await network.add(), await network.add()];
  await using redis = await RedisProcess.start([
    "--bind",
    "127.0.0.1",
    gateway,
    "--protected-mode",
    "no",
  ]);
  const domain = "jobs.svc.cluster.local";
  await using _dns = new Deno.Command("dnsmasq", {
    args: [
      ...[
        "--keep-in-foreground",
        "--conf-file=/dev/null",
        "--pid-file",
        "--no-resolv",
        "--no-hosts",
      ],
      ...["--bind-interfaces", `--listen-address=${gateway}`, "--local=/#/"],
      ...machines.map(({ address }) => `--host-record=orrery-peers.${domain},${address}`),
    ],
  }).spawn();
  const mounts = filesIn(dir, {
    "/etc/resolv.conf": `nameserver ${gateway}\nsearch ${domain} cluster.local\noptions ndots:5\n`,
    "/etc/orrery/cluster.json": shipped("kubernetes/cluster/cluster.json", {
      '"keys": []': `"keys": ${JSON.stringify(keys)}`,
    }),
    "/run/secrets/orrery/cluster.key": keyFileText(await newKeyPair()),
    "/app/package.json": JSON.stringify({
      type: "module",
      dependencies: { greet: "1.0.0" },
      devDependencies: { orrery: "file:orrery.tgz" },
    }),
    "/app/node_modules/greet/package.json": '{"name": "greet", "version": "1.0.0"}',
    "/app/node_modules/greet/index.js": "exports.greet = (to) => `Hi, ${to}`;",
    "/app/handlers/greet.ts": `import { greet } from "greet"; ${HANDLER}`,
  });
  const manifests = await manifestsOf("cluster");
  await using running = new AsyncDisposableStack();
  const urls = await Promise.all(machines.map(async (machine, n) => {
    const [hostname, store] = [`orrery-${n}`, `redis://${gateway}:${redis.port}`];
    const pod = podEnvironment(manifests, {
      "metadata.name": hostname,
      "status.podIP": machine.address,
      store,
    });
    const env = n < 2 ? pod : { ...pod, ORRERY_ID: "", ORRERY_PEER: "" };
    return running.use(await startContainer(image, { machine, hostname, mounts, env })).url;
  }));
  for (const url of urls) {
    const seen = await eventually(async () => {
      const answer = await fetch(`${url}/cluster`, { headers: { "x-api-key": key } });
      const { nodes = [] } = await answer.json() as Partial<ClusterView>;
      return nodes.filter(({ shards }) => shards > 0).length === 3 ? nodes : undefined;
    }, { what: "three nodes with shards" });
    assert.deepEqual(
      seen.map(({ id, http }) => `${id} ${http}`).sort(),
      urls.map((one, n) => `orrery-${n} ${one}`),
    );
    assert.equal(
      await (await createClient({ url, key }).submit("greet", "all")).result(),
      "Hi, all",
    );
  }
}

const { ignore } = needs(
  "buildah",
  "mmdebstrap",
  "npm",
  "ip",
  "dnsmasq",
  "kubectl",
  "redis-server",
);

Deno.test("the image", { ignore: ignore || Deno.uid() !== 0 }, async (test) => {
  await using folder = await tempFolder();
  // Before the network, which keeps the tests with a browser waiting.
  const image = await buildImage(folder.path);
  await using network = await TestNetwork.create();
  const site = { image, network, dir: folder.path };
  const bytes = site.image.bytesOverBase;
  await test.step(`${Math.round(bytes / 1e6)} MB over its base`, () =>
    assert.ok(bytes <= BYTES_MAX));
  await test.step("one node", (step) => alone(step, site));
  await test.step("three nodes with seeds by DNS, and a project's packages", () => together(site));
});
