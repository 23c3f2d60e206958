/** Celery's remote control is Orrery's own traffic, and no other job gets its exemptions. */
import assert from "node:assert/strict";
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { Client, type ProblemView } from "../support/client.ts";
import { COMMAND, command, EVENT_LOG, INTAKE, REPLY, REVOCATION } from "../support/celery_jobs.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const KEYS = {
  root: {},
  handlers: { namespaces: ["shop"], handlers: ["celery:add"] },
  waiting: { namespaces: ["shop"], waitingMax: 1 },
  rated: { namespaces: ["shop"], rate: { requests: 1, per: "1h" } },
  other: { namespaces: ["other"], handlers: ["celery:add"] },
};
type KeyName = keyof typeof KEYS;

const secretOf = (name: string) => `${name}-`.padEnd(40, "x");
const TASK = {
  name: "celery:add",
  queue: "shop.celery",
  payload: { format: "celery" },
  tags: ["t"],
  delay: "1h",
};
/** Each has a part of the form of remote control. */
const IMITATIONS = [
  { ...command(), name: "real" },
  { ...command(), queue: "shop.work" },
  { ...command(), payload: { invoice: 7 } },
  { ...command(), unique: { key: "a" } },
  { ...REVOCATION, name: "echo" },
  { ...REPLY, payload: { message: '{"headers": {}}' } },
  { ...EVENT_LOG, id: "among-replies", queue: REPLY.queue },
];

Deno.test("keys' limits and the audit log leave out Celery's remote control, and only that", async (test) => {
  const scopes = ["read", "write", "work", "admin"];
  const keys = Object.entries(KEYS)
    .map(([name, limits]) => ({ name, sha256: hashOfKey(secretOf(name)), scopes, ...limits }));
  await using workspace = await Workspace.create({
    config: { security: { keys, audit: "file:audit.log" } },
  });
  const node = await workspace.start();
  const send = (key: KeyName, line: string, json?: unknown) => {
    const [method = "", path = ""] = line.split(" ");
    const client = new Client(() => node.url, secretOf(key));
    type Body = ProblemView & { id: string; attempts: unknown[] };
    return json === undefined
      ? client.request<Body>(path, { method })
      : client.send<Body>(path, { method, json });
  };
  const statusOf = async (...request: Parameters<typeof send>) => (await send(...request)).status;
  const tasks = new Map<KeyName, string>();
  const limited = ["handlers", "waiting", "rated"] as const;
  for (const key of limited) tasks.set(key, (await send("root", "POST /job", TASK)).body.id);
  await send("rated", "GET /jobs/counts");
  const log = `/job/${EVENT_LOG.id}`;
  assert.equal(await statusOf("handlers", `POST ${log}/amend`, { log: ["early"] }), 404);
  assert.equal(await statusOf("handlers", "POST /job", EVENT_LOG), 202);

  for (const key of limited) {
    await test.step(`the key "${key}" does all that remote control does`, async () => {
      const reply = await send(key, "POST /job", REPLY);
      const mark = { tags: ["t", "celery-revoked"], delay: "0s" };
      const statuses = [
        await statusOf(key, "GET /workers?queue=shop.celery.pidbox"),
        await statusOf(key, "POST /job", command()),
        await statusOf(key, "POST /job", REVOCATION),
        await statusOf(key, "GET /jobs?queue=shop.celery.replies&name=noop"),
        await statusOf(key, `DELETE /job/${reply.body.id}`),
        await statusOf(key, "GET /jobs?tag=t&where=format%3Dcelery"),
        await statusOf(key, `PATCH /job/${tasks.get(key)}`, mark),
        await statusOf(key, `GET ${log}`),
        await statusOf(key, `PATCH ${log}`, { delay: "1h" }),
        await statusOf(key, `POST ${log}/amend`, { log: ["events"] }),
        await statusOf(key, `GET ${log}/logs`),
      ];
      assert.deepEqual(statuses, [200, 202, 202, ...Array(8).fill(200)]);
      const worker = { ...INTAKE, id: key, handlers: [{ name: COMMAND }] };
      const poll = { number: 1, free: 1, waitMs: 20_000 };
      assert.equal((await send(key, "POST /work", { worker, poll })).body.attempts.length, 1);
    });
  }

  /** The lines of all keys but root, up to a job with this id. */
  const auditedUntil = async (id: string) => {
    await send("root", "POST /job", { ...command(), id, payload: null });
    const lines = await eventually(async () => {
      const lines = await workspace.ledger("audit.log");
      return lines.at(-1)?.includes(`/job/${id}`) ? lines : undefined;
    }, { what: "the last line" });
    return lines.map((line) => JSON.parse(line)).filter(({ who }) => who !== "root")
      .map(({ who, action, command }) => `${who} ${action} ${command}`);
  };

  await test.step("of that, the audit log has only the revocations", async () => {
    assert.deepEqual(
      await auditedUntil("last"),
      limited.flatMap((key) => [`${key} submitJob revoke`, `${key} updateJob revoke`]),
    );
  });

  await test.step("the audit log names each command that may change something", async () => {
    const { queue } = command();
    const changing = ["shutdown", "terminate", "rate_limit", "pool_grow", "add_consumer", "own"];
    const pickled = (headers: object) =>
      command(queue, "", { "content-type": "application/x-python-serialize", headers });
    const jobs = [
      ...changing.map((method) => command(queue, method)),
      command(queue, "shutdown", { headers: { orrery_command: "ping" } }),
      pickled({ orrery_command: "time_limit" }),
      pickled({}),
      command(queue, "ping", { headers: { compression: "application/x-gzip" } }),
      command(queue, "ping", { body: "?" }),
      command(queue, "a secret\n"),
      { ...REVOCATION, payload: { stamps: { order: [7] }, exchange: "celery.pidbox" } },
      pickled({ orrery_command: "ping" }),
      command(queue, "enable_events"),
    ];
    for (const job of jobs) assert.equal(await statusOf("rated", "POST /job", job), 202);
    const unknown = Array(4).fill("unknown");
    assert.deepEqual((await auditedUntil("very-last")).slice(6), [
      ...[...changing, "shutdown", "time_limit", ...unknown, "revoke_by_stamped_headers"]
        .map((method) => `rated submitJob ${method}`),
    ]);
  });

  await test.step("a key with handlers may only ask and revoke", async () => {
    const sent = (method: string, message = {}) =>
      send("handlers", "POST /job", command(command().queue, method, message));
    for (const method of ["stats", "enable_events", "revoke", "revoke_by_stamped_headers"]) {
      assert.equal((await sent(method)).status, 202, method);
    }
    for (const method of ["shutdown", "rate_limit", "add_consumer", "own"]) {
      const { status, body } = await sent(method);
      assert.equal(status, 403, method);
      assert.match(JSON.stringify(body), new RegExp(`${method}.*a key without handlers`));
    }
    assert.equal((await sent("ping", { body: "?" })).status, 403);
    // A worker of 0.9.0 would run the body, whatever the header says.
    const headers = { compression: "application/x-gzip", orrery_command: "ping" };
    assert.match(JSON.stringify(await sent("shutdown", { headers })), /403.*pickled or compressed/);
  });

  await test.step("a job with only a part of that form is held to the limits", async () => {
    for (const job of IMITATIONS) {
      const statuses = [];
      for (const key of limited) statuses.push(await statusOf(key, "POST /job", job));
      assert.deepEqual(statuses, [403, 429, 429], JSON.stringify(job));
    }
    const flow = { jobs: [{ key: "only", job: command() }] };
    assert.equal(await statusOf("handlers", "POST /flow", flow), 403);
    assert.equal(
      await statusOf("handlers", "POST /job", { ...command(), schedule: { every: "1h" } }),
      403,
    );
  });

  await test.step("other requests about these jobs are held to the limits too", async () => {
    const requests: [string, unknown?][] = [
      [`PATCH ${log}`, { delay: "1h", queue: "shop.work" }],
      [`POST ${log}/amend`, { log: ["a"], payload: 7 }],
      ["POST /work", {
        worker: { ...INTAKE, id: "own", name: "own" },
        poll: { number: 1, free: 1, waitMs: 0 },
      }],
    ];
    for (const request of requests) {
      const statuses = [
        await statusOf("handlers", ...request),
        await statusOf("rated", ...request),
      ];
      assert.deepEqual(statuses, [403, 429], request[0]);
    }
    for (const line of ["GET /jobs", "GET /jobs?limit=x", "GET /workers", "DELETE /job/last"]) {
      assert.equal(await statusOf("rated", line), 429, line);
    }
    assert.equal(await statusOf("rated", "POST /job", { ...TASK, schedule: { every: "1h" } }), 429);
  });

  await test.step("the metrics still have these jobs", async () => {
    const { body } = await new Client(() => node.url, secretOf("root")).get<string>("/metrics");
    assert.match(body, /^orrery_jobs\{(?=.*queue="shop.celery.replies").*"cancelled".*\} 3$/m);
  });

  await test.step("namespaces stay apart", async () => {
    assert.equal(await statusOf("other", "POST /job", command()), 403);
    assert.equal(await statusOf("other", "POST /job", REVOCATION), 403);
    assert.equal(await statusOf("other", `GET ${log}/logs`), 404);
    assert.equal(await statusOf("other", "POST /work", { worker: { ...INTAKE, id: "o" } }), 403);
  });
});
