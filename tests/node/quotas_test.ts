/** Two real nodes that share one Redis enforce each namespace's quotas, however its jobs are submitted. */
import assert from "node:assert/strict";
import { readLedger } from "../support/reconciliation.ts";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { Client } from "../support/client.ts";
import type { ClusterRig, RigNode } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { clusterSuite, nodeSuite } from "../support/suite.ts";

const SLOTS = 3;
const JOBS = 24;

/** The most simultaneous attempts on all nodes, by the ledger, and the number of nodes that ran them. */
async function parallelism({ workspace }: ClusterRig, ids: ReadonlySet<string>) {
  const lines = readLedger(await workspace.ledger()).filter(({ jobId }) => ids.has(jobId));
  // An attempt that ends in the same millisecond as another starts ended first.
  const order = lines.toSorted((one, other) =>
    one.atMs - other.atMs || Number(one.what === "start") - Number(other.what === "start")
  );
  let [running, most] = [0, 0];
  for (const { what } of order) {
    running += what === "start" ? 1 : -1;
    most = Math.max(most, running);
  }
  return { most, nodes: new Set(lines.map(({ node }) => node)).size };
}

clusterSuite("namespaces have quotas", {
  names: ["a", "b"],
  inline: ["ledger"],
  config: { namespaces: { billing: { slots: SLOTS }, archive: { storageMiB: 1 } } },
}, {
  "jobs of all queues of a namespace share its slots, on all nodes together": async (rig) => {
    const { client } = rig.nodes[0]!;
    const jobs = Array.from({ length: JOBS }, (_, at) => ({
      name: "ledger",
      payload: { ms: 250, until: "full" },
      queue: ["billing", "billing.eu", "billing.us"][at % 3],
      ...(at % 2 === 0 && { concurrencyKey: `tenant-${at % 4}` }),
    }));
    const { body } = await client.bulk(jobs);
    assert.equal(body.accepted, JOBS);
    const ids = new Set(body.jobs.map(({ id }) => id));
    await eventually(async () => (await rig.workspace.ledger()).length >= SLOTS || undefined, {
      what: "a job in every slot",
    });
    await rig.workspace.open("full");
    for (const id of ids) await client.reach(id, "completed");
    assert.deepEqual(await parallelism(rig, ids), { most: SLOTS, nodes: 2 });
  },

  "a namespace's storage is full on every node, until jobs are deleted": async ({ nodes }) => {
    const job = { name: "noop", queue: "archive.eu", delay: "1h", payload: "x".repeat(200_000) };
    const [{ client }, other] = nodes as [RigNode, RigNode];
    const ids: string[] = [];
    for (let at = 0; at < 5; at++) ids.push((await client.submit(job)).id);
    const refused = await client.post(job);
    assert.deepEqual([refused.status, refused.headers.get("retry-after")], [429, "60"]);
    assert.match(
      refused.body.detail,
      /^the namespace archive has a storage quota of 1 MiB and uses/,
    );
    const full = async () => {
      // What the other node accepts until then takes room, too.
      const { status, body } = await other.client.post(job);
      if (status === 202) ids.push(body.id);
      return status === 429 || undefined;
    };
    await eventually(full, { what: "the other node has counted" });
    assert.equal((await client.post({ ...job, queue: "archives" })).status, 202);
    for (const id of ids) {
      assert.ok((await client.request(`/job/${id}`, { method: "DELETE" })).status < 300);
      assert.equal((await client.send(`/job/${id}/purge`, { method: "POST" })).status, 200);
    }
    const free = async () => (await client.post(job)).status === 202 || undefined;
    await eventually(free, { what: "there is room again" });
  },
});

const entry = (name: string, more: Readonly<Record<string, unknown>> = {}) => ({
  name,
  sha256: hashOfKey(name),
  scopes: ["read", "write", "admin"],
  ...more,
});
const own = { namespaces: ["billing"] };
const keys = [
  ...[entry("root"), entry("few", { ...own, waitingMax: 2 })],
  entry("narrow", { ...own, handlers: ["parent"] }),
  entry("single", { namespaces: ["shop"], waitingMax: 1 }),
];

nodeSuite("limits of a key", { handlers: ["parent"], config: { security: { keys } } }, {
  "hold for the fires of its schedules": async ({ client }) => {
    const ask = asked(client);
    assert.equal((await ask("root", "PUT /queue/billing", { paused: true })).status, 200);
    const schedule = { every: "1s", overlap: "allow", job: { name: "noop", queue: "billing" } };
    assert.equal((await ask("few", "PUT /schedule/often", schedule)).status, 201);
    const decisions = await eventually(async () => {
      const { body } = await ask("few", "GET /schedule/often/occurrences");
      const made = (body["occurrences"] as { decision: string }[]).map((one) => one.decision);
      return made.includes("over-quota") ? made.toReversed() : undefined;
    }, { what: "a fire without room" });
    assert.deepEqual(decisions.slice(0, 3), ["fired", "fired", "over-quota"]);
    const triggered = await ask("few", "POST /schedule/often/trigger");
    assert.equal(triggered.status, 429);
    assert.match(
      String(triggered.body["detail"]),
      /is limited to 2 waiting jobs in its queues, and 2 are waiting/,
    );
  },

  "hold for what its jobs submit": async ({ client }) => {
    const ask = asked(client);
    const failed = async (key: string) => {
      const later = ["echo", 1, { delay: "1h" }];
      const job = { name: "parent", queue: "billing.work", payload: { jobs: [later, later] } };
      // Its own job is accepted as soon as a count shows that another was deleted.
      const made = await eventually(async () => {
        const answer = await ask(key, "POST /job", { ...job, retry: { attempts: 2, base: 10 } });
        return answer.status === 202 ? answer : undefined;
      }, { what: "room for it" });
      const { attempts, error } = await eventually(async () => {
        const { body } = await ask(key, `GET /job/${made.body["id"]}`);
        return body["state"] === "failed" ? body : undefined;
      }, { what: () => `the failure of ${JSON.stringify(made.body)}` });
      return [(attempts as unknown[]).length, (error as { message: string }).message] as const;
    };
    const [once, other] = await failed("narrow");
    assert.match(other, /the API key that submitted this job is not allowed to submit echo/);
    assert.equal(once, 1);
    assert.equal((await ask("few", "DELETE /schedule/often")).status, 200);
    const { id } = await eventually(async () => {
      const { body } = await ask("few", "GET /jobs?queue=billing");
      return (body["jobs"] as { id: string }[])[0];
    }, { what: "a waiting job" });
    assert.ok((await ask("few", `DELETE /job/${id}`)).status < 300);
    const [twice, full] = await failed("few");
    assert.match(full, /the key is limited to 2 waiting jobs in its queues/);
    assert.equal(twice, 2, "there may be room later");
  },

  "leave a fan-out one child at a time when its parent fills them": async ({ node, workspace }) => {
    await workspace.writeHandler(
      "fan",
      `export default { name: "fan", isolation: "inline",
        run: async (ctx) => (await ctx.callEach("echo", [1, 2, 3], { queue: "shop" })).completed };`,
    );
    await new Client(() => node().url, "root").send("/handlers/reload");
    const client = new Client(() => node().url, "single");
    const { id } = await client.submit({ name: "fan", queue: "shop" });
    assert.equal((await client.reach(id, "completed")).result, 3);
  },

  "let a fan-out stop at maxFailures": async ({ node, workspace }) => {
    await workspace.writeHandler(
      "stops",
      `export default { name: "stops", isolation: "inline", retry: { attempts: 1 },
        async run(ctx, item) {
          if (item !== null) throw new Error("down");
          const options = { queue: "shop", concurrency: 2, maxFailures: 1 };
          return (await ctx.callEach("stops", [1, 2, 3, 4], options)).skipped;
        } };`,
    );
    await new Client(() => node().url, "root").send("/handlers/reload");
    const client = new Client(() => node().url, "single");
    // Its job is accepted as soon as a count shows that the earlier ones have ended.
    const { id } = await eventually(async () => {
      const json = { name: "stops", queue: "shop" };
      const { status, body } = await client.send<{ id: string }>("/job", { json });
      return status === 202 ? body : undefined;
    }, { what: "room for it" });
    assert.ok([2, 3].includes((await client.reach(id, "completed")).result as number));
  },
});

/** Requests with a key. */
function asked(client: Client) {
  return (key: string, request: string, json?: unknown) => {
    const [method = "", path = ""] = request.split(" ");
    const headers = { "x-api-key": key };
    return client.send<Readonly<Record<string, unknown>>>(path, { method, headers, json });
  };
}
