/** A real node whose jobs name secrets: allowed targets get them, and readers of a job never see one. */
import assert from "node:assert/strict";
import type { Client, JobView } from "../../support/client.ts";
import { Workspace } from "../../support/workspace.ts";

const STRIPE = "sk_live_4eC39HqLyjWDarjtT1zdp7dc";
const DATABASE = 'pa"ss/word of the database';

/** A server on this machine that returns everything that it receives. */
function echoServer(redirectTo = "") {
  const seen: string[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    const headers = JSON.stringify(Object.fromEntries(request.headers));
    seen.push(request.headers.get("authorization") ?? "");
    const { pathname } = new URL(request.url);
    if (pathname === "/away") return Response.redirect(`${redirectTo}/there`, 307);
    const status = pathname === "/refuse" ? 400 : 200;
    return new Response(headers, {
      status,
      headers: { "x-you-sent": request.headers.get("authorization") ?? "nothing" },
    });
  });
  return { url: `http://127.0.0.1:${server.addr.port}`, seen, server };
}

const http = (url: string, more: Record<string, unknown> = {}) => ({
  name: "http",
  queue: "billing.eu",
  payload: { url, headers: { authorization: { secret: "stripe", prefix: "Bearer " } } },
  ...more,
});

async function run(client: Client, job: Parameters<Client["submit"]>[0]): Promise<JobView> {
  return await client.finish((await client.submit(job)).id);
}

Deno.test("jobs name secrets instead of carrying them", async (test) => {
  const stranger = echoServer();
  const api = echoServer(stranger.url);
  await using workspace = await Workspace.create({
    config: {
      executors: { http: { allowPrivate: true }, command: { allow: ["sh"] } },
      secrets: {
        stripe: { file: "stripe", namespaces: ["billing"], hosts: [api.url] },
        lost: { file: "lost", namespaces: null, hosts: [api.url] },
        database: { env: "ORRERY_DATABASE", namespaces: null, commands: ["sh"] },
      },
    },
  });
  await Deno.writeTextFile(workspace.path("stripe"), `${STRIPE}\n`);
  const { node, client } = await workspace.serve({ env: { ORRERY_DATABASE: DATABASE } });
  const everything = async () => {
    const jobs = await client.request<{ jobs: { id: string }[] }>("/jobs?limit=100");
    const logs = jobs.body.jobs.map(({ id }) => client.request(`/job/${id}/logs`));
    return JSON.stringify([jobs.body, await Promise.all(logs), node.lines, node.errors]);
  };

  await test.step("a secret arrives, and is in no result, although the server repeats it", async () => {
    const done = await run(client, http(`${api.url}/charge`));
    assert.equal(api.seen.at(-1), `Bearer ${STRIPE}`);
    const { body, headers } = done.result as { body: string; headers: Record<string, string> };
    assert.equal(JSON.parse(body).authorization, "Bearer [secret]");
    assert.equal(headers["x-you-sent"], "Bearer [secret]");
    const refused = await run(client, http(`${api.url}/refuse`));
    assert.match(refused.error?.message ?? "", /got 400: .*Bearer \[secret\]/);
  });

  await test.step("a changed file is read again, also after it was missing for a moment", async () => {
    await Deno.remove(workspace.path("stripe"));
    const { id } = await client.submit(
      http(`${api.url}/charge`, { retry: { attempts: 100, base: 500, factor: 1 } }),
    );
    const failing = await client.reach(id, "retrying");
    assert.match(
      failing.attempts[0]?.error?.message ?? "",
      /secret stripe: the file stripe cannot/,
    );
    await Deno.writeTextFile(workspace.path("stripe"), `${STRIPE}-renewed`);
    await client.reach(id, "completed");
    assert.equal(api.seen.at(-1), `Bearer ${STRIPE}-renewed`);
  });

  await test.step("no secret is sent to an arbitrary server, or used by another team", async () => {
    const cases = [
      [
        http(`${stranger.url}/`),
        /may not be sent to http:\/\/127\.0\.0\.1:\d+: check secrets\.stripe\.hosts/,
      ],
      [
        http(`${api.url}/`, { queue: "mail" }),
        /not available to jobs in the queue mail: .*namespaces/,
      ],
      [http(`${api.url}/`, { queue: "billings" }), /not available to jobs in the queue billings/],
    ] as const;
    for (const [job, message] of cases) {
      const failed = await run(client, job);
      assert.deepEqual([failed.state, failed.attempts.length], ["failed", 1]);
      assert.match(failed.error?.message ?? "", message);
    }
    assert.deepEqual(stranger.seen, []);
    const led = await run(client, http(`${api.url}/away`));
    assert.equal(led.state, "completed");
    assert.deepEqual(stranger.seen, [""]);
  });

  await test.step("schedules and flows may use the secrets of their queue", async () => {
    const schedule = { every: "1h", job: http(`${api.url}/`, { queue: "mail" }) };
    const put = await client.send("/schedule/nightly", { method: "PUT", json: schedule });
    assert.equal(put.status, 201, JSON.stringify(put.body));
    const fired = await client.send<{ jobId: string }>("/schedule/nightly/trigger", {
      method: "POST",
    });
    assert.match((await client.finish(fired.body.jobId)).error?.message ?? "", /queue mail/);
    const { name, queue, payload } = http(`${api.url}/`);
    const flow = { id: "closing", jobs: [{ key: "charge", job: { name, queue, payload } }] };
    assert.equal((await client.send("/flow", { json: flow })).status, 202);
    assert.equal((await client.finish("closing/charge")).state, "completed");
  });

  await test.step("a program gets one in its environment and its input, and its output is cleaned", async () => {
    const argv = ["sh", "-c", 'echo "it is $PASSWORD"; cat; test -z "$FAIL"'];
    const secret = { secret: "database" };
    const payload = { argv, env: { PASSWORD: secret }, stdin: secret };
    const done = await run(client, { name: "command", payload });
    assert.deepEqual(done.result, { code: 0, stdout: "it is [secret]\n[secret]", stderr: "" });
    const failed = await run(client, {
      name: "command",
      payload: { ...payload, env: { ...payload.env, FAIL: "1" } },
      retry: { attempts: 1 },
    });
    assert.match(failed.error?.message ?? "", /code 1: it is \[secret\]/);
  });

  await test.step("nothing readable contains them", async () => {
    const missing = node.lines.filter((line) => JSON.stringify(line).includes("secrets.missing"));
    assert.match(JSON.stringify(missing), /^\[\{[^}]*the file lost cannot be read[^{]*\}\]$/);
    const text = await everything();
    assert.ok(text.includes("[secret]"));
    assert.ok(
      !text.includes(STRIPE) && !text.includes('pa\\\\"ss') && !text.includes("of the data"),
    );
  });
  await Promise.all([api.server.shutdown(), stranger.server.shutdown()]);
});
