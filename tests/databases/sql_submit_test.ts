/**
 * `orrery.submit` as an application calls it: with a real PostgreSQL, and one node behind PgBouncer.
 */
import assert from "node:assert/strict";
import { RECEIPT_KIND } from "../../actors/job/collect/receipts_driver.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { jobRequestSchema } from "../../gateway/jobs/job_request.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import type { Client, JobView } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { PgBouncerProcess } from "../support/pgbouncer_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";
import { Application, PAYLOAD_HANDLER } from "./application.ts";

type Job = JobView & Readonly<Record<string, unknown>>;

interface Scene {
  readonly server: PostgresProcess;
  readonly workspace: Workspace;
  readonly app: Application;
  readonly client: Client;
  readonly url: string;
  /** Gets the alerts about the queue `told`. */
  readonly receiver: Receiver;
}

async function untilLogged({ client }: Scene, id: string, text: string): Promise<void> {
  await eventually(
    async () =>
      JSON.stringify((await client.get(`/job/${id}/logs`)).body).includes(text) || undefined,
    { what: `"${text}" in the log of ${id}` },
  );
}

async function untilInboxIsEmpty({ app }: Scene): Promise<void> {
  await eventually(
    async () => await app.value("select count(*)::int from orrery.inbox") === 0 || undefined,
    { what: "an empty inbox" },
  );
}

async function failedJobs({ client }: Scene, queue: string): Promise<Job[]> {
  const { body } = await client.get<{ jobs: Job[] }>(`/jobs?state=failed&queue=${queue}`);
  return await Promise.all(body.jobs.map(({ id }) => client.job(id))) as Job[];
}

const STEPS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async "only a committed call makes a job, and its id works at once"({ app, client }) {
    await app.run("begin");
    const rolledBack = await app.submit("'payload'");
    await app.run("rollback; begin; savepoint s");
    const undone = await app.submit("'payload'");
    await app.run("rollback to s");
    const id = await app.submit("'payload', jsonb_build_object('order', 4711), delay => '1 hour'");
    assert.equal((await client.request(`/job/${id}`)).status, 404);
    await app.run("commit");
    assert.equal((await client.request(`/job/${id}`, { method: "DELETE" })).status, 200);
    const signalled = await app.submit("'payload', delay => '1 hour'");
    assert.ok((await client.send(`/job/${signalled}/signal/paid`, { json: {} })).status < 300);
    for (const one of [rolledBack, undone]) {
      assert.equal((await client.request(`/job/${one}`)).status, 404);
    }
  },

  async "a payload is json, jsonb, text or a row, and keeps every digit"({ app, client }) {
    const exact = `{"z":12345678901234567890.10,"a":"\\u0000ä"}`;
    for (
      const [payload, wanted] of [
        [`'${exact}'::json`, exact],
        [`'${exact}'`, exact],
        [`'[1, {"a": 2}]'::jsonb`, `[1,{"a":2}]`],
        ["(select t from (select 1 as n) t)", `{"n":1}`],
        ["null", "null"],
      ]
    ) {
      const id = await app.submit(`'nobody', ${payload}`);
      await client.job(id);
      const text = await app.value<string>("select body from orrery.actor where id = $1", id);
      assert.ok(wanted === "null" || text.replaceAll("\\\\", "\\").includes(wanted!), text);
    }
  },

  async "arguments and options are those of POST /job"({ app, client }) {
    const retry = { attempts: 1, exhausted: "hold" };
    const options = { retry, timeout: "30s", delivery: "at-most-once" };
    const id = await app.submit(
      `'payload', queue => 'mail', priority => 4, run_at => '2100-01-01 12:00:00.0004+02',
       tags => '{a,b}', concurrency_key => 'c-7', id => 'own-1', options => $1`,
      JSON.stringify(options),
    );
    const job = await client.job(id) as Job;
    const same = await client.submit({
      ...{ name: "payload", queue: "mail", priority: 4, runAt: "2100-01-01T10:00:00.001Z" },
      ...{ tags: ["a", "b"], concurrencyKey: "c-7", ...options },
    }) as Job;
    for (
      const name of Object.keys(same).filter((name) =>
        !/^(id|createdAt|shard|submit|warnings)/.test(name)
      )
    ) {
      assert.deepEqual(job[name], same[name], name);
    }
    assert.equal(id, "own-1");
    // A field that is added to the API must be added to sql/submit_checks.sql, or refused there by name.
    for (const field of Object.keys(jobRequestSchema.shape).filter((name) => name !== "payload")) {
      const error = await app.run("select orrery.submit_check($1, '{}')", field).catch(String);
      assert.doesNotMatch(String(error), /is not an option/);
    }
  },

  async "a job has its metadata, and the trace context of its transaction"({ app, client }) {
    const traceId = "ab".repeat(16);
    const context = JSON.stringify({ traceparent: `00-${traceId}-${"cd".repeat(8)}-01` });
    for (const [setting, wanted] of [[context, traceId], ["no JSON", null]]) {
      await app.run("begin");
      await app.run("select set_config('orrery.trace_context', $1, true)", setting);
      const id = await app.submit(`'payload', '7', options => '{"metadata": {"a_b": "c"}}'`);
      await app.run("commit");
      const job = await client.reach(id, "completed") as Job;
      assert.deepEqual([job.result, job["metadata"], job["traceId"]], [7, { a_b: "c" }, wanted]);
    }
  },

  async "a job inherits its parentKey"({ app, client }) {
    const id = await app.submit(`'payload', '7', options => '{"parentKey": "acme"}'`);
    assert.equal((await client.reach(id, "completed") as Job)["concurrencyKey"], "acme");
  },

  async "what SQL can check fails in the caller's transaction"({ app }) {
    for (
      const [args, message] of [
        ["null", /name must not be null/],
        ["'two words'", /name must be 1 to 100 characters/],
        ["'a', queue => 'orrery.alerts'", /queue must not begin with/],
        ["'a', 'not json'", /invalid input syntax for type json/],
        ["'a', to_json(repeat('x', 262144))", /payload must be at most/],
        [`'a', options => '{"metadata": {"a": ["b"]}}'`, /metadata must be an object of strings/],
        [`'a', options => '{"metadata": 1}'`, /metadata must be an object of strings/],
        [`'a', options => '{"maxPostponements": -1}'`, /maxPostponements must be a whole number/],
        [
          `'a', options => '{"retry": {"exhausted": "wait"}}'`,
          /retry.exhausted must be fail or hold/,
        ],
        [`'a', options => '{"idleTimeout": 0}'`, /idleTimeout must be a duration from 1 ms/],
        [`'a', options => '{"collect": true}'`, /collect must be false, or an object/],
        [`'a', options => '{"collect": {"key": ""}}'`, /collect.key must be a string/],
        [`'a', options => '{"collect": {"wait": "soon"}}'`, /collect.wait must be a duration/],
        [`'a', options => '{"collect": {"size": 1001}}'`, /collect.size must be a whole number/],
        [`'a', options => '{"collect": {"max": 1}}'`, /collect.max is not an option/],
        [`'a', '{}', options => '{"collect": false}'`, /so the payload must be a list/],
        [`'a', id => 'x', options => '{"collect": {}}'`, /id can't be used with collect/],
        [`'a', delay => '1s', options => '{"collect": {}}'`, /delay can't be used with collect/],
        [`'a', run_at => now(), options => '{"collect": {}}'`, /run_at can't be used with collect/],
        [`'a', options => '{"collect": {}, "unique": {"key": "k"}}'`, /unique can't be used with/],
        ["'a', priority => 10", /priority must be a whole number/],
        ["'a', delay => '-1 minute'", /delay must be a duration/],
        ["'a', delay => '1 minute', run_at => now()", /can't be used together/],
        ["'a', run_at => 'infinity'", /runAt must be a date/],
        ["'a', tags => '{a,NULL}'", /tags must each be/],
        ["'a', idempotency_key => 'a b'", /idempotency_key must be/],
        ["'a', id => 'x', idempotency_key => 'k'", /only one of/],
        ["'a', id => 'own-1'", /a job with the id own-1 exists/],
        [`'a', options => '{"retries": 3}'`, /retries is not an option/],
        [`'a', options => '{"retry": {"base": "soon"}}'`, /retry.base must be a duration/],
        [`'a', options => '{"debounce": {}}'`, /only supported by POST/],
        [
          `'a', options => '{"unique": {"key": "k"}, "signal": {"name": "a"}}'`,
          /signal is only supported by POST/,
        ],
        [`'a', queue => 'q', options => '{"queue": "r"}'`, /queue is given twice/],
      ] as const
    ) await assert.rejects(app.submit(args), message, args);
  },

  async "the node refuses a signal in a row that has passed no check"(scene) {
    const { app, client } = scene;
    await app.run("begin");
    const id = await app.submit(
      `'payload', queue => 'signals', options => '{"unique": {"key": "s"}}'`,
    );
    await app.run(
      `update orrery.inbox set request = request::jsonb || '{"signal": {"name": "a"}}' where id = $1`,
      id,
    );
    await app.run("commit");
    await untilInboxIsEmpty(scene);
    const [refused] = await failedJobs(scene, "signals");
    assert.match(refused?.error?.message ?? "", /signal is only supported by POST/);
    await client.send("/jobs/purge", { json: { ids: [refused!.id] } });
  },

  async "an idempotency key makes one job, also together with HTTP"(scene) {
    const { app, client } = scene;
    const call = `'payload', '{"n":1}', queue => 'keys', idempotency_key => 'order-1'`;
    await app.run("begin");
    const ids = [await app.submit(call), await app.submit(call)];
    await app.run("commit");
    await client.reach(ids[0]!, "completed");
    ids.push(await app.submit(call));
    const request = { name: "payload", payload: { n: 1 }, queue: "keys" };
    const again = await client.post(request, { "idempotency-key": "order-1" });
    assert.deepEqual([again.status, new Set([...ids, again.body.id]).size], [200, 1]);
    await app.submit(call.replace(":1}", ":2}"));
    await untilInboxIsEmpty(scene);
    const [refused, ...others] = await failedJobs(scene, "keys");
    assert.match(refused?.error?.message ?? "", /Idempotency-Key/);
    assert.deepEqual([refused?.["payload"], others], [{ n: 2 }, []]);
  },

  async "the id of a job that isn't kept is free when that has ended"(scene) {
    const options = `'{"retention": {"failed": 0}}'`;
    for (let n = 0; n < 3; n++) {
      await scene.app.submit(
        `'nobody', '${n}', queue => 'again', id => 'again', options => ${options}`,
      );
      const { body } = await scene.client.request<Job>("/job/again", { method: "DELETE" });
      assert.deepEqual([body.state, body["payload"]], ["cancelled", n]);
    }
  },

  async "an id that is reused at once means the new job"({ app, url }) {
    const library = createClient({ url });
    const options = `'{"retention": {"completed": 0}}'`;
    for (let n = 0; n < 20; n++) {
      await app.submit(
        `'echo', '${n}', id => 'reused', concurrency_key => 'k', options => ${options}`,
      );
      assert.equal(await library.job("reused").result(), n);
    }
  },

  async "the last call of queue-one gives the job its payload"(scene) {
    const { app, client } = scene;
    await app.run(`
      select orrery.submit('nobody', to_json(n % 3), queue => 'last', options =>
        jsonb_build_object('unique', jsonb_build_object('key', 'last-' || n / 3, 'onConflict', 'queue-one')))
      from generate_series(0, 59) n`);
    await untilInboxIsEmpty(scene);
    await eventually(async () => {
      const relays =
        "select count(*)::int from orrery.actor where expire is null and body like '%orrery.submissions%'";
      return await app.value(relays) === 0 || undefined;
    }, { what: "the end of all relays" });
    const { body } = await client.get<{ jobs: Job[] }>("/jobs?queue=last");
    const jobs = await Promise.all(body.jobs.map(({ id }) => client.job(id))) as Job[];
    assert.deepEqual(jobs.map((job) => job["payload"]), Array(20).fill(2));
  },

  async "a unique key keeps the job that has it"(scene) {
    const { app, client } = scene;
    const call = `'nobody', queue => 'one', options => '{"unique": {"key": "ü"}}'`;
    const first = await app.submit(call);
    await eventually(async () => (await client.get(`/job/${first}`)).status === 200 || undefined, {
      what: "the unique job",
    });
    const request = { name: "nobody", queue: "one", unique: { key: "ü" } };
    assert.equal((await client.post(request)).status, 409);
    await untilLogged(scene, first, `${await app.submit(call)} from SQL was not created`);
    const { body } = await client.get<{ jobs: Job[] }>("/jobs?queue=one");
    assert.deepEqual(body.jobs.map(({ id }) => id), [first]);
    const other = (more = "") =>
      app.submit(`'other', queue => 'one', options => '{"unique": {"key": "ü"${more}}}'`);
    await untilLogged(scene, first, `${await other(', "shared": true')} from SQL was not created`);
    const refused = await other();
    await eventually(
      async () => (await client.get(`/job/${refused}`)).status === 200 || undefined,
      {
        what: "the refused job",
      },
    );
    assert.match(`${(await client.job(refused)).error?.message}`, /a job of nobody has this key/);
  },

  async "with queue-one, one job follows the running holder of the key"(scene) {
    const { app, client } = scene;
    const holder = await client.submit({
      name: "sleep",
      payload: { ms: 600_000 },
      unique: { key: "chain" },
    });
    await client.reach(holder.id, "running");
    const submit = (payload: number, onConflict = "queue-one") =>
      app.submit(
        `'echo', '${payload}', options => '{"unique": {"key": "chain", "onConflict": "${onConflict}", "shared": true}}'`,
      );
    await assert.rejects(submit(0, "replace"), /must be keep or queue-one/);
    const next = await submit(1);
    await eventually(async () => (await client.get(`/job/${next}`)).status === 200 || undefined, {
      what: "the next job",
    });
    await untilLogged(scene, next, `${await submit(2)} from SQL was not created`);
    assert.deepEqual((await client.job(next)).attempts, []);
    await client.cancel(holder.id);
    assert.equal((await client.reach(next, "completed")).result, 2);
  },

  async "what the node refuses is a failed job with the reason, and blocks nothing"(scene) {
    const { app, client } = scene;
    await app.run("begin");
    const deep = await app.submit(
      "'payload', repeat('[', 200) || repeat('\"\",', 80000) || '0' || repeat(']', 200), queue => 'bad'",
    );
    const late = await app.submit(
      `'payload', '7', queue => 'bad', options => '{"retry": {"base": "1h", "max": "1s"}}'`,
    );
    const good = await app.submit("'payload', queue => 'bad'");
    await app.run("commit");
    await client.reach(good, "completed");
    const { error } = await client.reach(late, "failed");
    assert.equal(error?.name, "SubmissionRefused");
    assert.match(error.message, /retry.base: must not be longer than max/);
    const tooDeep = await client.reach(deep, "failed");
    assert.match(tooDeep.error?.message ?? "", /nested at most/);
    assert.equal(String(tooDeep.payload).length, 240_401, "it is kept whole, as a string");
    const { body } = await client.get("/failures?queue=bad");
    assert.equal(JSON.stringify(body).match(/"SubmissionRefused"/g)?.length, 2);
    assert.equal((await client.send(`/job/${late}/retry`)).status, 200);
    assert.equal((await client.reach(late, "completed")).result, 7);
  },

  async "a refused call raises the alert and the webhook of a failed job"(scene) {
    const { app, client, receiver } = scene;
    const json = { id: "told", url: `${receiver.url}/hook`, states: ["failed"], queues: ["told"] };
    assert.equal((await client.send("/webhook", { json })).status, 201);
    const id = await app.submit(`'payload', queue => 'told', options => '{"expires": "never"}'`);
    const requests = await receiver.took(2);
    assert.deepEqual(requests.map(({ path }) => path).sort(), ["/alert", "/hook"]);
    for (const { text } of requests) {
      assert.ok(text.includes(id) && text.includes("SubmissionRefused"), text);
    }
  },

  async "calls beyond a quota are failed jobs, and take no id that is reserved"(scene) {
    await scene.app.run(
      `select orrery.submit('nobody', to_json(repeat('x', 200000)), queue => 'tiny')
      from generate_series(1, 8)`,
    );
    await untilInboxIsEmpty(scene);
    const failed = await failedJobs(scene, "tiny");
    assert.ok(failed.length > 0 && failed.length < 8, `${failed.length}`);
    assert.match(failed[0]?.error?.message ?? "", /storage/);

    // These are the ids of somebody's idempotency key, and of a flow's job.
    const large = "'nobody', to_json(repeat('x', 200000)), queue => 'tiny'";
    const ids = [
      await scene.app.submit(`${large}, idempotency_key => 'too-much'`),
      await scene.app.submit(`${large}, id => 'some-flow/node'`),
    ];
    await untilInboxIsEmpty(scene);
    const all = (await failedJobs(scene, "tiny")).map(({ id }) => id);
    assert.deepEqual(all.filter((id) => ids.includes(id)), []);
    assert.equal(all.filter((id) => id.startsWith("refused-")).length, 2);
  },

  async "the receipt of an item stays for minutes after its row, and for days with a key"(scene) {
    const item = `'nobody', '1', queue => 'receipts', options => '{"collect": {"wait": "1h"}}'`;
    await scene.app.submit(item);
    await scene.app.submit(`${item}, idempotency_key => 'mine'`);
    const store = await openStore(scene.server.url, { shards: 256 }, { clock: systemClock });
    const kept = async () =>
      (await store.find({ kind: RECEIPT_KIND, labels: [], order: "oldest", limit: 100 })).snapshots
        .filter(({ index }) => index.tally === "items:receipts")
        .map(({ index, createdAtMs }) => index.expireAtMs! - createdAtMs >= 3 * 86_400_000)
        .map((isLong) => isLong ? "days" : "less").sort().join();
    await eventually(async () => await kept() === "days,less" || undefined, {
      what: "the end of the first item's receipt",
    }).finally(() => store.close());
  },

  async "items beyond a quota are failed jobs too"(scene) {
    // Items that arrive together are refused together, so the first one goes ahead.
    for (const count of [1, 29]) {
      await scene.app.run(
        `select orrery.submit('nobody', to_json(repeat('x', 100000)), queue => 'lists',
          options => '{"collect": {"wait": "1h"}}') from generate_series(1, ${count})`,
      );
      await untilInboxIsEmpty(scene);
    }
    const failed = await failedJobs(scene, "lists");
    assert.ok(failed.length > 0 && failed.length < 30, `${failed.length}`);
    assert.match(failed[0]?.error?.message ?? "", /storage quota/);
  },

  async "a full quota refuses a call with a unique key, unless that adds no job"(scene) {
    const { app, client } = scene;
    const call = (key: string, chars: number) =>
      app.submit(
        `'nobody', to_json(repeat('x', ${chars})), queue => 'small',
        options => '{"unique": {"key": "${key}"}, "delivery": "at-most-once"}'`,
      );
    const holder = await call("held", 1);
    await untilInboxIsEmpty(scene);
    for (let n = 0; n < 8; n++) await call(`key-${n}`, 200_000);
    await eventually(
      async () => (await client.list("queue=small")).length === 9 || undefined,
      { what: "a job for each call" },
    );
    const failed = await failedJobs(scene, "small");
    assert.ok(failed.length > 0 && failed.length < 8, `${failed.length}`);
    assert.match(failed[0]?.error?.message ?? "", /storage/);
    assert.match(JSON.stringify(failed[0]), /"delivery":"at-most-once"/);
    await untilLogged(scene, holder, `${await call("held", 200_000)} from SQL was not created`);
    assert.equal((await client.list("queue=small")).length, 9);
  },

  async "a refused call keeps its valid options, and names the others"({ app, client }) {
    const id = await app.submit(
      `'payload', queue => 'worse', concurrency_key => 'acme', delay => '1 day', options =>
      '{"delivery": "at-most-once", "expires": "never", "retention": {"failed": 0}}'`,
    );
    const job = await client.reach(id, "failed");
    assert.partialDeepStrictEqual(job, { delivery: "at-most-once", concurrencyKey: "acme" });
    assert.ok(Date.parse(job.runAt) - Date.parse(job.createdAt) > 23 * 3_600_000, job.runAt);
    assert.match(job.error!.message, /A retry runs the job without expires$/);
  },

  async "a trigger submits with the rights of a role that can read nothing"(scene) {
    const { server, app, client } = scene;
    await server.sql("create role billing login password 'b'");
    await using billing = await Application.connect(server.url.replace(/app:[^@]+/, "billing:b"));
    await assert.rejects(billing.submit("'payload', queue => 'billing'"), /permission denied/);
    await app.run(`
      select orrery.grant_submit('billing', '{billing}');
      create table invoice (n int);
      grant insert on invoice to billing;
      create function on_invoice() returns trigger language plpgsql as $$ begin
        perform orrery.submit('payload', new, queue => 'billing.mail', id => 'invoice-' || new.n);
        return new;
      end $$;
      create trigger submit after insert on invoice for each row execute function on_invoice()`);
    await billing.run("insert into invoice values (7)");
    assert.deepEqual((await client.reach("invoice-7", "completed")).result, { n: 7 });
    const keyed = await billing.submit(
      "'payload', queue => 'billing', idempotency_key => 'order-1'",
    );
    assert.equal((await client.reach(keyed, "completed")).queue, "billing");

    for (const queue of ["'mail'", "'billings'", "null"]) {
      await assert.rejects(billing.submit(`'payload', queue => ${queue}`), /may not submit to/);
    }
    const insert = "insert into orrery.inbox (namespaces, id, request, payload) values";
    for (
      const statement of [
        "select payload from orrery.inbox",
        "select body from orrery.actor",
        "delete from orrery.inbox",
        "select orrery.store_inbox_read(0, null, null, 1, 1)",
        "select orrery.grant_submit('billing')",
        "insert into orrery.inbox (submitter, id, request, payload) values ('app', 'x', '{}', '1')",
        `${insert} (null, 'x', '{}', '1')`,
        `${insert} ('{billing,mail}', 'x', '{}', '1')`,
      ]
    ) {
      await assert.rejects(
        billing.run(statement),
        /permission denied/,
        statement,
      );
    }

    // Rows that were written without the function are checked by the node (sql.Q2, sql.Q3).
    await billing.run(`${insert} ('{billing}', 'x', '{"name":"payload","queue":"mail"}', '1'),
      ('{billing}', 'x@deadline', '{"name":"payload","queue":"billing"}', '1'),
      ('{billing}', 'no id', 'null', '{"broken": 1.00000000000000000001')`);
    await untilInboxIsEmpty(scene);
    const reasons = (await failedJobs(scene, "billing")).map(({ error }) => error?.message).sort();
    assert.match(reasons.join("\n"), /^id: must not end.*\npayload: .*\nqueue: mail is outside/);

    await app.run("select orrery.revoke_submit('billing')");
    await assert.rejects(billing.run("insert into invoice values (8)"), /permission denied/);
    await server.sql("revoke all on invoice from billing");
  },

  async "a right follows its role, is replaced by the next, and comes from nothing else"(scene) {
    const { server, app } = scene;
    await server.sql(`create role one; create role other; create role member in role one;
      create role reader in role pg_read_all_data; grant create on schema orrery to other`);
    await app.run(
      "select orrery.grant_submit('one'), orrery.grant_submit('other', '{other}'), " +
        "orrery.grant_submit('reader', '{reader}')",
    );
    const submit = (role: string, queue: string) =>
      server.sql(`set role ${role}; select orrery.submit('payload', queue => '${queue}')`);
    const assertOnly = async (role: string, queue: string) => {
      await submit(role, queue);
      await assert.rejects(submit(role, "mail"), /may not submit to the queue mail/, role);
    };
    await submit("member", "mail");
    await assertOnly("reader", "reader");
    await server.sql(`set role other;
      create view orrery.submit_to_mine as select null::text[] as namespaces;
      grant select (namespaces) on orrery.submit_to_mine to other`);
    await assertOnly("other", "other");
    await server.sql("alter role one rename to first; alter role other rename to one");
    await submit("first", "mail");
    await assertOnly("one", "other");
    await server.sql("select orrery.grant_submit('first', '{a,b}')");
    await assertOnly("member", "b.c");
    await app.run("select orrery.revoke_submit('first')");
    await server.sql("drop role first");
  },

  async "a transaction that commits late is found, also a prepared one"({ server, app, client }) {
    await using slow = await Application.connect(server.url);
    await slow.run("begin");
    const early = await slow.submit("'payload'");
    await client.reach(await app.submit("'payload'"), "completed");
    await slow.run("prepare transaction 'two-phase'");
    await client.reach(await app.submit("'payload'"), "completed");
    await slow.run("commit prepared 'two-phase'");
    await client.reach(early, "completed");
  },

  async "jobs of an ordered key run in the order of their calls"({ app, client, workspace }) {
    const json = { perKey: { ordered: true } };
    assert.equal((await client.send("/queue/line", { method: "PUT", json })).status, 200);
    const ids = await app.value<string[]>(`
      select array_agg(orrery.submit('ledger', queue => 'line', concurrency_key => 'k',
        idempotency_key => case when n % 3 = 0 then 'line-' || n end,
        options => case when n % 3 = 2 then jsonb_build_object('unique', jsonb_build_object('key', 'line-' || n))
          else '{}' end) order by n)
      from generate_series(1, 40) n`);
    await client.reach(ids.at(-1)!, "completed");
    const started = (await workspace.ledger()).filter((line) => line.startsWith("start"));
    assert.deepEqual(started.map((line) => line.split(" ")[1]), ids);
  },
};

Deno.test("jobs from SQL", { ignore: !HAS_POSTGRES }, async (test) => {
  await using server = await PostgresProcess.start({ settings: { max_prepared_transactions: 1 } });
  await using pooler = await PgBouncerProcess.start(server);
  await using receiver = Receiver.start();
  const alerts = {
    channels: { ops: { type: "webhook", url: `${receiver.url}/alert`, allowPrivate: true } },
    rules: [{ on: ["job.failed"], match: { queue: "told" }, channels: ["ops"], group: 0 }],
  };
  await using workspace = await Workspace.create({
    inline: ["ledger"],
    config: {
      namespaces: { tiny: { storageMiB: 1 }, small: { storageMiB: 1 }, lists: { storageMiB: 1 } },
      alerts,
      webhooks: { allowPrivate: true },
    },
  });
  await workspace.writeHandler("payload", PAYLOAD_HANDLER);
  await using app = await Application.connect(server.url);
  await (await workspace.start({ store: pooler.url })).end();
  const waiting = await app.submit(`'payload', '"while no node ran"'`);
  const { client, node: { url } } = await workspace.serve({ store: pooler.url });
  await test.step("a job that was submitted while no node ran is run", async () => {
    assert.equal((await client.reach(waiting, "completed")).result, "while no node ran");
  });
  for (const [title, step] of Object.entries(STEPS)) {
    await test.step(title, () => step({ server, workspace, app, client, url, receiver }));
    await app.run("rollback");
  }
});
