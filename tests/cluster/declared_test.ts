/** What handlers declare, on real nodes: in the handlers folder, and by workers whose keys have namespaces. */
import assert from "node:assert/strict";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import type { Schedule } from "../../sdk/typescript/client.ts";
import { isInstalled } from "../../tools/programs.ts";
import { runCli } from "../support/cli.ts";
import { Client } from "../support/client.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";

const secretOf = (name: string) => `${name}-`.padEnd(40, "k");
const keyOf = (name: string, grant: object) => ({ name, sha256: sha256(secretOf(name)), ...grant });
const KEYS = [
  keyOf("admin", { scopes: ["read", "write", "admin"] }),
  keyOf("billing", { scopes: ["work"], namespaces: ["billing"] }),
  keyOf("shop", { scopes: ["read", "write", "work"], namespaces: ["shop"], queue: "shop" }),
  keyOf("mailer", {
    scopes: ["read", "write"],
    namespaces: ["mail"],
    queue: "mail.own",
    waitingMax: 1,
  }),
];

const mailHandler = (schedule: string) =>
  `export default {
    name: "mail",
    queue: "mail",
    schedule: ${schedule},
    schema: { "~standard": { version: 1, validate: async ({ to }) =>
      typeof to === "string" ? { value: to } : { issues: [{ path: ["to"], message: "is missing" }] } } },
    run: (ctx, to) => to,
  };`;

Deno.test("declarations apply on every node of a cluster", {
  ignore: !isInstalled("redis-server"),
}, async (test) => {
  await using rig = await ClusterRig.start(["a", "b"], {
    key: secretOf("admin"),
    config: { security: { audit: "none", keys: KEYS } },
    args: { b: ["--handlers", "none"] },
  });
  await rig.untilAgreed();
  const [a, b] = [rig.nodes[0]!, rig.nodes[1]!];
  const as = (name: string, node = b) => new Client(() => node.process.url, secretOf(name));
  const load = async (schedule: string) => {
    await rig.workspace.writeHandler("mail", mailHandler(schedule));
    return (await a.client.send<{ problems: { problem: string }[] }>("/handlers/reload")).body;
  };
  const scheduleOn = (id: string, holds: (schedule: Schedule) => boolean = () => true) =>
    eventually(async () => {
      const { status, body } = await b.client.get<Schedule>(`/schedule/${id}`);
      return status === 200 && holds(body) ? body : undefined;
    }, { what: `the schedule ${id}` });
  const later = (name: string) => ({ name, delay: "1d" });

  await test.step("a node without the handler uses its queue, and its sandbox checks the payload", async () => {
    await load('{ cron: "0 0 1 1 *", payload: { to: "ops" } }');
    await scheduleOn("mail", ({ orphaned }) => orphaned === false);
    const valid = await b.client.submit({ name: "mail", payload: { to: "ada" } });
    assert.deepEqual([valid.queue, (await b.client.finish(valid.id)).result], ["mail", "ada"]);
    const { id } = await b.client.submit({ name: "mail", payload: {} });
    const { attempt, error } = await b.client.finish(id);
    assert.deepEqual([attempt, error?.message], [1, "invalid payload: to: is missing"]);
  });

  await test.step("namespaces and quotas apply to the declared queue", async () => {
    const denied = await as("shop").post(later("mail"));
    assert.equal(denied.status, 403);
    assert.match(JSON.stringify(denied.body), /queue mail/);
    assert.equal((await as("mailer").submit(later("mail"))).queue, "mail");
    assert.equal((await as("mailer").post(later("mail"))).status, 429);
  });

  await test.step("a file with an invalid schedule is refused, and a removed one is shown so", async () => {
    assert.match((await load('{ cron: "nightly" }')).problems[0]!.problem, /schedule\.cron/);
    await load("undefined");
    await scheduleOn("mail", ({ orphaned }) => orphaned === true);
    const flags = ["--url", b.process.url, "--key", secretOf("admin")];
    assert.match((await runCli("schedules", ...flags)).out, /mail .*(not|no longer) declared/);
  });

  await test.step("a worker declares only into its key's queues", async () => {
    const announce = async (key: string, handler: object) => {
      const worker = { id: key, leaseMs: 600_000, handlers: [{ name: "bill", ...handler }] };
      return (await as(key, a).send("/work", { json: { worker } })).status;
    };
    const schedule = { cron: "0 0 1 1 *" };
    assert.equal(await announce("billing", { queue: "shop" }), 403);
    assert.equal(await announce("billing", { schedule }), 403);
    assert.equal(await announce("billing", { queue: "billing.eu", schedule }), 200);
    await scheduleOn("bill");
    assert.equal(await announce("shop", { queue: "shop.bills", schedule }), 200);
    await eventually(() => a.process.lines.find(({ event }) => event === "declaration.unapplied"), {
      what: "a warning about the id",
    });
    assert.equal((await scheduleOn("bill")).job?.queue, "billing.eu");
    assert.equal((await as("shop", a).submit(later("bill"))).queue, "shop.bills");
    assert.equal((await b.client.submit(later("bill"))).queue, "billing.eu");
  });

  await test.step("a declared queue outlasts its workers and a restart", async () => {
    await Promise.all([a.process.end(), b.process.end()]);
    await rig.restart(b);
    assert.equal((await b.client.submit(later("bill"))).queue, "billing.eu");
    assert.equal((await scheduleOn("bill")).orphaned, true);
  });
});
