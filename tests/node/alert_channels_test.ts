import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import {
  alertmanagerProblems,
  cloudEventProblems,
  pagerDutyProblems,
  slackProblems,
} from "../../actors/alert/testing/vendors.ts";
import { Alertmanager, hasAlertmanager } from "../support/alertmanager.ts";
import { type Client, FINAL_STATES, type JobView } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import type { NodeProcess } from "../support/node_process.ts";
import { type Received, Receiver } from "../support/receiver.ts";
import { SmtpServer } from "../support/smtp_server.ts";
import { Workspace } from "../support/workspace.ts";
import { examine } from "../../node/doctor/examine.ts";
import { ask } from "../scenarios/mixed_traffic.ts";

const SECRET = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
const ROUTING_KEY = "R0123456789abcdef0123456789abcdef";
/** The context of a step: one node, whose rules notify the channel named like the queue. */
interface Scene {
  readonly client: Client;
  readonly node: NodeProcess;
  readonly receiver: Receiver;
  readonly smtp: SmtpServer;
}

const failing = (queue: string) => ({
  name: "fail",
  queue,
  payload: { times: 1, message: "no money" },
  retry: { attempts: 1 },
});

/** Fails a job and then completes it by a retry. */
async function failAndMend(
  client: Client,
  queue: string,
  between: () => Promise<unknown>,
): Promise<string> {
  const { id } = await client.submit(failing(queue));
  await client.reach(id, "failed");
  await between();
  await client.send(`/job/${id}/retry`);
  await client.reach(id, "completed");
  return id;
}

/** Requests to one path. */
function to(path: string, requests: readonly Received[]): Received[] {
  return requests.filter((one) => one.path === path);
}

function assertSigned({ headers, text, atMs }: Received, sinceMs: number): void {
  const id = headers.get("webhook-id");
  const at = headers.get("webhook-timestamp");
  // The time is in whole seconds.
  assert.ok(Number(at) * 1_000 > sinceMs - 1_000 && Number(at) * 1_000 <= atMs);
  const key = Uint8Array.from(atob(SECRET.slice("whsec_".length)), (unit) => unit.charCodeAt(0));
  const signature = createHmac("sha256", key).update(`${id}.${at}.${text}`).digest("base64");
  assert.equal(headers.get("webhook-signature"), `v1,${signature}`);
}

const STEPS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async "Slack, PagerDuty and a webhook are told once of an incident, in their own forms, and of its end"(
    { client, node, receiver },
  ) {
    const sinceMs = Date.now();
    const id = await failAndMend(client, "all", () => receiver.took(3));
    const requests = await receiver.took(6);
    for (const path of ["/chat", "/pager", "/hook"]) {
      assert.equal(to(path, requests).length, 2, path);
    }

    for (const { body } of to("/chat", requests)) assert.deepEqual(slackProblems(body), []);
    const events = to("/pager", requests).map(({ body }) => body);
    for (const event of events) assert.deepEqual(pagerDutyProblems(event), []);
    assert.deepEqual(events.map((event) => event["event_action"]), ["trigger", "resolve"]);
    assert.equal(new Set(events.map((event) => event["dedup_key"])).size, 1);
    assert.equal(events[0]?.["routing_key"], ROUTING_KEY);
    for (const request of to("/hook", requests)) {
      assert.deepEqual(cloudEventProblems(request.body), []);
      assert.equal(
        request.headers.get("content-type"),
        "application/cloudevents+json; charset=utf-8",
      );
      assert.equal(request.headers.get("webhook-id"), request.body["id"]);
      assertSigned(request, sinceMs);
    }
    assert.ok(to("/hook", requests)[0]?.text.includes(id));

    // No secret is in jobs, logs or answers.
    const seen = JSON.stringify([await client.list("queue=orrery.alerts"), node.lines]);
    for (const secret of [SECRET, ROUTING_KEY, `${receiver.url}/chat`]) {
      assert.ok(!seen.includes(secret));
    }
  },

  async "mail is sent over SMTP with a password from a file, as one thread, and again when the server is busy"(
    { client, smtp },
  ) {
    smtp.busy = true;
    await failAndMend(client, "mail", async () => {
      await eventually(async () => (await refused(client)).length > 0 || undefined, {
        what: "a mail that was refused for now",
      });
      smtp.busy = false;
      await smtp.took(1);
    });
    const mails = await smtp.took(2);
    assert.equal(mails.length, 2);
    for (const { from, to, login } of mails) {
      assert.equal(from, "alerts@example.com");
      assert.deepEqual(to, ["ops@example.com", "boss@example.com"]);
      assert.equal(login, "alerts@example.com:hunter2");
    }
    const header = (name: string) =>
      mails.map(({ text }) => new RegExp(`^${name}: (.*)$`, "mi").exec(text)?.[1]);
    assert.match(header("Subject")[0] ?? "", /^\[Orrery\] A job failed in queue/);
    assert.match(header("Subject")[1] ?? "", /^\[Orrery\] Resolved: A job failed/);
    const [first, second] = header("References");
    assert.ok(first !== undefined && first === second);
    assert.ok(mails[0]?.text.includes("no money"));
  },

  async "a channel reaches no private address that it does not allow, and follows no redirect"(
    { client, receiver },
  ) {
    const before = receiver.requests.length;
    receiver.answer(302);
    await client.submit(failing("private"));
    const jobs = await eventually(async () => {
      const tried = await refused(client);
      return tried.length === 2 ? tried : undefined;
    }, { what: "two deliveries that failed" });
    const errors = jobs.map(({ payload, attempts }) =>
      `${(payload as { channel: string }).channel}: ${attempts[0]?.error?.message}`
    ).sort();
    assert.match(errors[0] ?? "", /^closed: the receiver's address is private/);
    assert.match(errors[1] ?? "", /^open: the receiver answered 302/);
    assert.equal(receiver.requests.length, before);
  },
};

/** Deliveries that failed and are retried. */
async function refused(client: Client): Promise<JobView[]> {
  const jobs = await client.list("queue=orrery.alerts");
  return jobs.filter(({ state, attempts }) => attempts.length > 0 && !FINAL_STATES.has(state));
}

Deno.test("a node notifies its channels, each in its own format", async (test) => {
  await using receiver = Receiver.start();
  await using smtp = SmtpServer.start();
  const at = (path: string) => `${receiver.url}/${path}`;
  const allowPrivate = true;
  const channels: Readonly<Record<string, unknown>> = {
    chat: { type: "slack", urlEnv: "ORRERY_TEST_SLACK", allowPrivate },
    pager: { type: "pagerduty", url: at("pager"), routingKeyFile: "routing.key", allowPrivate },
    hook: { type: "webhook", url: at("hook"), secretEnv: "ORRERY_TEST_SECRET", allowPrivate },
    mail: {
      type: "email",
      url: `smtp://alerts%40example.com@127.0.0.1:${smtp.port}`,
      passwordFile: "password",
      from: "Orrery <alerts@example.com>",
      to: ["ops@example.com", "boss@example.com"],
      requireTls: false,
      allowPrivate,
    },
    closed: { type: "webhook", url: at("closed") },
    open: { type: "webhook", url: at("open"), allowPrivate },
  };
  const rule = { on: ["job.failed"], group: 50 };
  const rules = [
    { ...rule, match: { queue: "all" }, channels: ["chat", "pager", "hook"] },
    { ...rule, match: { queue: "mail" }, channels: ["mail"] },
    { ...rule, match: { queue: "private" }, channels: ["closed", "open"], group: 0 },
  ];
  await using workspace = await Workspace.create({ config: { alerts: { channels, rules } } });
  await Deno.writeTextFile(workspace.path("routing.key"), `${ROUTING_KEY}\n`);
  await Deno.writeTextFile(workspace.path("password"), "hunter2\n");
  const env = { ORRERY_TEST_SLACK: at("chat"), ORRERY_TEST_SECRET: SECRET };
  const { client, node } = await workspace.serve({ env });
  const scene = { client, node, receiver, smtp };
  for (const [step, run] of Object.entries(STEPS)) await test.step(step, () => run(scene));

  await test.step("the log and doctor warn of mail passwords that may go out without TLS", async () => {
    const url = `smtp://me@127.0.0.1:${smtp.port}`;
    const mail = { type: "email", url, secret: "hunter2", from: "a@b", to: ["c@d"] };
    await ask(client, "PUT /alerts/channels/safe", mail);
    await ask(client, "PUT /alerts/channels/stored", { ...mail, requireTls: false });
    await node.end();
    const warned = node.lines.filter(({ event }) => event === "alerts.unencrypted");
    assert.deepEqual(warned.map(({ channel }) => channel), ["mail", "stored"]);
    const args = ["--store", `sqlite:${workspace.path("orrery.db")}`, "--http", "127.0.0.1:0"];
    const findings = await Array.fromAsync(examine({ args, env: {}, readFile: () => "{}" }));
    assert.deepEqual(
      findings.filter(({ message }) => message.includes("requireTls")).map(({ subject }) =>
        subject
      ),
      ["alerts.channels.stored"],
    );
  });
});

Deno.test(
  "Alertmanager accepts an alert, groups it, and passes it on together with its end",
  { ignore: !await hasAlertmanager() },
  async () => {
    await using receiver = Receiver.start();
    await using manager = await Alertmanager.start({ webhook: `${receiver.url}/am` });
    await using workspace = await Workspace.create({
      config: {
        alerts: {
          channels: { am: { type: "alertmanager", url: manager.url, allowPrivate: true } },
          rules: [{ name: "failures", on: ["job.failed"], channels: ["am"], group: 50 }],
        },
      },
    });
    const { client } = await workspace.serve();
    await failAndMend(client, "default", async () => {
      // A new one is "unprocessed" for a moment.
      const { labels, annotations, startsAt, endsAt } = await eventually(async () => {
        return (await manager.alerts()).find(({ status }) => status.state === "active");
      }, { what: "an active alert" });
      assert.deepEqual(alertmanagerProblems([{ labels, annotations, startsAt, endsAt }]), []);
      const { alertname, rule, queue, name, severity } = labels;
      assert.deepEqual([alertname, rule, queue, name, severity], [
        "job.failed",
        "failures",
        "default",
        "fail",
        "error",
      ]);
      await receiver.took(1);
    });
    await eventually(async () => (await manager.alerts()).length === 0 ? true : undefined, {
      what: "its end",
    });
    const statuses = (await receiver.took(2)).map(({ body }) => body["status"]);
    assert.deepEqual(statuses, ["firing", "resolved"]);
  },
);
