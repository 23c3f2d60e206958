/** The scope `observe` on two nodes: no answer has a value, and no request searches for one (observe.O1). */
import assert from "node:assert/strict";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { hasRedis } from "../../tools/redis.ts";
import { Client } from "../support/client.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { ROOT } from "../support/node_process.ts";
import { check, everyRequest, type Findings, OPEN_STREAM } from "./observers/checker.ts";
import { undocumented } from "./observers/document.ts";
import { PLACES, placesIn, plant, QUEUE } from "./observers/planted.ts";

const KEYS = {
  root: { scopes: ["read", "write", "admin", "work", "metrics", "alerts"] },
  reader: { scopes: ["read"] },
  observer: { scopes: ["observe"] },
  monitor: { scopes: ["observe", "metrics"] },
};

const CONFIG = {
  security: {
    audit: "none",
    keys: Object.entries(KEYS).map(([name, key]) => ({ name, sha256: hashOfKey(name), ...key })),
  },
  alerts: {
    channels: { hook: { type: "webhook", urlEnv: "ORRERY_HOOK", allowPrivate: true } },
    rules: [{ on: ["job.failed", "schedule.paused"], channels: ["hook"] }],
  },
};

const bearer = (key: string) => ({ authorization: `Bearer ${key}` });

/** What is open has answered, and everything else was refused with the name of the scope that reads. */
function assertAsDocumented({ answers }: Findings): void {
  const answered = new Set(
    answers.filter(({ status }) => status === 200).map((one) => one.request.operation),
  );
  for (const { request: { operation, scopes, path }, status, text } of answers) {
    const what = `${operation} ${path}: ${status} ${text}`;
    assert.ok(status < 500 && text !== OPEN_STREAM, what);
    if (scopes === undefined || scopes.length === 0 && operation !== "graphql") continue;
    const isRefused = status === 403 && text.includes("the scope read");
    if (!scopes.includes("observe")) assert.ok(isRefused, what);
    // A search that is malformed, or that the route doesn't have, gets 400 with any key.
    else if (/[?&](search|where)=/.test(path)) assert.ok(isRefused || status === 400, what);
    else assert.ok(status !== 403 && answered.has(operation), what);
  }
}

/** Writes a program that is a node whose view of errors has their messages. */
async function writeBrokenSource(folder: string): Promise<void> {
  const source = (file: string) => JSON.stringify(new URL(`../../${file}`, import.meta.url));
  await Deno.mkdir(folder);
  await Deno.symlink(`${ROOT}node_modules`, `${folder}node_modules`);
  const ours = JSON.parse(await Deno.readTextFile(`${ROOT}deno.json`));
  const manifest = { ...ours, nodeModulesDir: "manual", lock: false };
  await Deno.writeTextFile(`${folder}deno.json`, JSON.stringify(manifest));
  await Deno.writeTextFile(
    `${folder}main.ts`,
    `import { ERROR } from ${source("gateway/observe/job_views.ts")};
    import { main } from ${source("main.ts")};
    ERROR.message = true;
    await main(Deno.args);`,
  );
}

Deno.test(
  "an observer sees jobs without their values",
  { ignore: !await hasRedis() },
  async (test) => {
    let broken = "";
    // Its refusal quotes the alert, and becomes the channel's last error.
    await using receiver = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async (request) => new Response(await request.text(), { status: 400 }),
    );
    await using rig = await ClusterRig.start(["a", "b"], {
      config: CONFIG,
      key: "root",
      envOf: () => ({ ORRERY_HOOK: `http://127.0.0.1:${receiver.addr.port}/` }),
      sourceOf: (name) => name === "broken" ? broken : undefined,
    });
    await rig.untilBalanced();
    const [a, b] = rig.nodes.map(({ process }) => process.url) as [string, string];
    const root = rig.nodes[0]!.client;
    await using _worker = await plant(root, { url: a, key: "root" });
    const requests = await everyRequest(root);

    await test.step("the checker finds every value, and the searches, with the scope read", async () => {
      const { leaks } = await check(a, bearer("reader"), requests);
      const chunks = await root.get<string>("/job/succeeds/stream?follow=false");
      const found = [...leaks.map((leak) => leak.split(" shows ")[1]), ...placesIn(chunks.body)];
      assert.deepEqual(PLACES.filter((place) => !found.includes(place)), []);
      for (
        const search of [
          "listJobs searches with search",
          "countMatchingJobs searches with where",
          "getUniqueJob searches with key",
        ]
      ) {
        assert.ok(leaks.some((leak) => leak.startsWith(search)), search);
      }
    });

    await test.step("it finds none with the scope observe, on either node", async () => {
      for (const url of [a, b]) {
        const findings = await check(url, bearer("observer"), requests);
        assert.deepEqual(findings.leaks, []);
        assertAsDocumented(findings);
        assert.deepEqual(await undocumented(root, findings), []);
      }
    });

    await test.step("it finds none in the metrics", async () => {
      const metrics = requests.filter(({ operation }) => operation === "metrics");
      for (const url of [a, b]) {
        const { leaks, answers } = await check(url, bearer("monitor"), metrics);
        assert.deepEqual([leaks, answers[0]?.status], [[], 200]);
      }
    });

    await test.step("a stored key keeps to its namespaces", async () => {
      const json = { name: "support", scopes: ["observe"], namespaces: [QUEUE] };
      const { key } = (await root.send<{ key: string }>("/key", { json })).body;
      const support = new Client(() => b, key);
      await eventually(async () => (await support.get("/me")).status === 200 || undefined, {
        what: "the key at the other node",
      });
      const { leaks, answers } = await check(b, bearer(key), requests);
      assert.deepEqual(leaks, []);
      assert.deepEqual(answers.filter(({ text }) => text.includes('"id":"foreign"')), []);
      assert.equal((await support.get("/job/fails")).status, 200);
      assert.equal((await support.get("/cluster")).status, 403);
    });

    await test.step("an observer learns whether a job ran, why it waits and where it failed", async () => {
      const observer = new Client(() => b, "observer");
      const shown = async (path: string) => JSON.stringify((await observer.get(path)).body);
      const expected: Readonly<Record<string, RegExp>> = {
        "/job/succeeds": /"state":"completed".*"error":null.*"valuesHidden":true/,
        "/job/fails":
          /"error":\{"name":"TypeError","message":"\(message hidden\)","cause":\{"name":"AggregateError"/,
        "/job/misnames": /"error":\{"name":"\(name hidden\)"/,
        "/job/paused": /"reason":"queue-paused"/,
        "/job/waits": /"error":\{"name":"Waiting".*"signal":"never"/,
        "/job/undoes/timeline": /"name":"pay"[^}]*"state":"failed"/,
        "/flow/flow": /"key":"b"[^}]*"state":"failed"/,
        "/schedule/of-flow": /"key":"b".*"name":"fails"/,
        "/failures": /"concurrencyKey":"acme"/,
        "/jobs?search=card": /search needs the scope read/,
        "/jobs/matches?where=secret=1": /where needs the scope read/,
        "/jobs?name=unknown": /"signals":\{"unread":1,/,
        "/workers": /"name":"undoes"/,
      };
      for (const [path, wanted] of Object.entries(expected)) {
        assert.match(
          await shown(path),
          wanted,
        );
      }
    });

    await test.step("it finds a view that passes on an error's message", async () => {
      broken = rig.workspace.path("broken/");
      await writeBrokenSource(broken);
      const { process } = await rig.add("broken");
      await rig.untilBalanced();
      const some = requests.filter(({ path }) => !path.includes("?"));
      const { leaks } = await check(process.url, bearer("observer"), some);
      for (const operation of ["getJob", "listJobs", "listFailures"]) {
        assert.ok(leaks.includes(`${operation} shows message`), `${operation}: ${leaks}`);
      }
    });
  },
);
