import assert from "node:assert/strict";
import { fc } from "../../../runtime/testing/fast_check.ts";
import { anyText } from "../../../runtime/testing/any_text.ts";
import { NOW_MS } from "../../job/testing/samples.ts";
import { ALERT_KINDS } from "../event.ts";
import { type AlertNotification, headingOf, linkOf } from "../notification.ts";
import { notificationOf } from "../testing/samples.ts";
import {
  alertmanagerProblems,
  cloudEventProblems,
  pagerDutyProblems,
  slackProblems,
} from "../testing/vendors.ts";
import { alertmanagerMessage, RESEND_EVERY_MS } from "./alertmanager.ts";
import { mailMessage } from "./email.ts";
import { pagerDutyMessage } from "./pagerduty.ts";
import { slackMessage } from "./slack.ts";
import { secretKey, signedContent, webhookMessage } from "./webhook.ts";

const facts = { id: "alert~abc@notice-1", nowMs: NOW_MS + 5_000 };
const url = "https://receiver.example/in";
const publicUrl = "https://orrery.example/ops";
const text = anyText(600);

const notices: fc.Arbitrary<AlertNotification> = fc.record({
  kind: fc.constantFrom(...ALERT_KINDS),
  status: fc.constantFrom("firing", "resolved"),
  rule: text,
  labels: fc.record({ queue: text, name: text, node: text }, { requiredKeys: [] }),
  message: text,
  count: fc.integer({ min: 1, max: 1e9 }),
  subjects: fc.array(text, { maxLength: 10 }),
  test: fc.boolean(),
}).map(({ message, test, ...rest }) => {
  const sample = { subject: message.slice(0, 50), message, atMs: NOW_MS };
  const resolvedAtMs = rest.status === "resolved" ? NOW_MS : null;
  return notificationOf({
    ...rest,
    first: sample,
    last: sample,
    resolvedAtMs,
    ...(test && { test: true }),
  } as Partial<AlertNotification>);
});

Deno.test("whatever happened, each channel says it in the form that its receiver documents", async () => {
  await fc.assert(fc.property(notices, (notification) => {
    const link = linkOf(notification, publicUrl);
    const read = ({ body }: { readonly body: string }) => JSON.parse(body);
    assert.deepEqual(slackProblems(read(slackMessage(notification, { url, link }))), []);
    const pager = { url, link, routingKey: "R".repeat(32) };
    assert.deepEqual(pagerDutyProblems(read(pagerDutyMessage(notification, pager))), []);
    assert.deepEqual(
      cloudEventProblems(read(webhookMessage(notification, { ...facts, url, link }))),
      [],
    );
    const manager = { url, token: null, nowMs: facts.nowMs, publicUrl };
    assert.deepEqual(alertmanagerProblems(read(alertmanagerMessage([notification], manager))), []);
    const mail = mailMessage(notification, { ...facts, from: "a@b", to: ["c@d"] });
    for (const header of [mail.subject, mail.messageId, ...Object.values(mail.headers)]) {
      assert.doesNotMatch(header, /[\r\n]/);
    }
  }));
});

Deno.test("slackMessage() mentions nobody and marks nothing up, whatever a job's error says", () => {
  const last = { subject: "job-1", message: "<!channel> & <@U1>", atMs: NOW_MS };
  const { body, url: to } = slackMessage(notificationOf({ last }), { url });
  assert.equal(to, url);
  assert.ok(body.includes("&lt;!channel&gt; &amp; &lt;@U1&gt;") && !body.includes("<!channel>"));
  const { blocks } = JSON.parse(body);
  assert.deepEqual([blocks[1].text.verbatim, blocks[2].elements[0].verbatim], [true, true]);
});

Deno.test("every channel links to the page that shows what happened", () => {
  const last = { subject: "order-7/charge", message: "no money", atMs: NOW_MS };
  const notice = notificationOf({ last });
  const link = linkOf(notice, publicUrl);
  assert.equal(link, "https://orrery.example/ops/#/jobs/order-7%2Fcharge");
  const manager = { url, token: null, nowMs: NOW_MS, publicUrl };
  const texts = [
    slackMessage(notice, { url, link }).body,
    pagerDutyMessage(notice, { url, link, routingKey: "R1" }).body,
    mailMessage(notice, { ...facts, link, from: "a@b", to: ["c@d"] }).text,
    webhookMessage(notice, { ...facts, url, link }).body,
    alertmanagerMessage([notice], manager).body,
  ];
  for (const text of texts) assert.ok(text.includes(link!) && text.includes("no money"), text);
  const of = (more: Partial<AlertNotification>) =>
    linkOf(notificationOf(more), publicUrl)?.split("#")[1];
  assert.equal(of({ kind: "queue.backlog", labels: { queue: "mail" } }), "/jobs?queue=mail");
  assert.equal(of({ kind: "schedule.missed", labels: { schedule: "n/1" } }), "/schedules/n%2F1");
  assert.equal(of({ kind: "node.lost" }), "/cluster");
  assert.equal(linkOf(notice, null), null);
});

Deno.test("pagerDutyMessage() opens and closes one incident of theirs for one of ours", () => {
  const options = { url, routingKey: "R1" };
  const bodies = (["firing", "resolved"] as const).map((status) =>
    JSON.parse(pagerDutyMessage(notificationOf({ status }), options).body)
  );
  assert.deepEqual(bodies.map(({ event_action }) => event_action), ["trigger", "resolve"]);
  assert.deepEqual(bodies.map(({ dedup_key }) => dedup_key), ["orrery/abc123", "orrery/abc123"]);
  assert.deepEqual(bodies[0].payload.severity, "error");
  assert.equal(bodies[0].payload.source, "default");
  const lost = notificationOf({ kind: "node.lost", labels: { node: "b" } });
  assert.equal(JSON.parse(pagerDutyMessage(lost, options).body).payload.source, "b");
});

Deno.test("two installations' incidents of one name are two, for every receiver", () => {
  const keys = (installation?: string) => {
    const notification = notificationOf(installation === undefined ? {} : { installation });
    const read = ({ body }: { readonly body: string }) => JSON.parse(body);
    const { messageId, headers } = mailMessage(notification, {
      ...facts,
      from: "a@b",
      to: ["c@d"],
    });
    const manager = { url, token: null, nowMs: facts.nowMs };
    return [
      read(pagerDutyMessage(notification, { url, routingKey: "R1" })).dedup_key,
      JSON.stringify(read(alertmanagerMessage([notification], manager))[0].labels),
      read(webhookMessage(notification, { ...facts, url })).source,
      ...[messageId, headers["References"]],
    ];
  };
  const [production, staging, before] = [keys("prod"), keys("stage"), keys()];
  for (const [at, key] of production.entries()) {
    assert.equal(new Set([key, staging[at], before[at]]).size, 3, key);
  }
});

Deno.test("alertmanagerMessage() keeps its labels while an alert lasts, and ends it", () => {
  const options = { url: `${url}/`, token: "t", nowMs: facts.nowMs };
  const message = (notification: Partial<AlertNotification>) =>
    alertmanagerMessage([notificationOf(notification)], options);
  const { body, url: to, headers } = message({ count: 1 });
  assert.deepEqual([to, headers["authorization"]], [`${url}/api/v2/alerts`, "Bearer t"]);
  const [open] = JSON.parse(body);
  const [more] = JSON.parse(message({ count: 7, subjects: ["x"] }).body);
  const [over] = JSON.parse(message({ status: "resolved", resolvedAtMs: NOW_MS + 9 }).body);
  assert.deepEqual([more.labels, over.labels], [open.labels, open.labels]);
  assert.equal(Date.parse(over.endsAt), NOW_MS + 9);
  const openForMs = Date.parse(open.endsAt) - facts.nowMs;
  assert.ok(
    openForMs > 2 * RESEND_EVERY_MS && openForMs < 600_000,
    "it is told again until it ends",
  );
});

Deno.test("webhookMessage() has the delivery's own id, however often it is sent", () => {
  const event = (notification: Partial<AlertNotification>) =>
    JSON.parse(
      webhookMessage(notificationOf({ installation: "prod", ...notification }), { ...facts, url })
        .body,
    );
  const { id, source, type, time, data } = event({});
  assert.deepEqual([id, source, type], [facts.id, "/orrery/prod", "orrery.alert.firing"]);
  assert.deepEqual([time, data.openedAt], Array(2).fill(new Date(NOW_MS).toISOString()));
  const over = event({ status: "resolved", resolvedAtMs: NOW_MS + 9 });
  assert.equal(over.time, new Date(NOW_MS + 9).toISOString());
});

Deno.test("what is signed, and with which key, is as Standard Webhooks say", () => {
  // The example of the specification.
  const body = '{"test": 2432232314}';
  const content = signedContent({
    id: "msg_p5jXN8AQM9LWM0D4loKWxJek",
    timestampS: 1614265330,
    body,
  });
  assert.equal(content, `msg_p5jXN8AQM9LWM0D4loKWxJek.1614265330.${body}`);
  assert.equal(secretKey("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").length, 24);
  assert.deepEqual(secretKey("plain"), new TextEncoder().encode("plain"));
});

Deno.test("mails of one episode form a thread, and a repeated mail has the same id", () => {
  const mail = (notification: Partial<AlertNotification>, id = facts.id) =>
    mailMessage(notificationOf(notification), { id, from: "a@b", to: ["c@d"] });
  assert.equal(mail({}).messageId, mail({ count: 9 }).messageId);
  assert.notEqual(mail({}).messageId, mail({}, "alert~abc@notice-2").messageId);
  assert.equal(mail({}).headers["References"], mail({ status: "resolved" }).headers["References"]);
  assert.notEqual(mail({}).headers["References"], mail({ episode: 2 }).headers["References"]);
  assert.match(
    mail({}).subject,
    /^\[Orrery\] A job failed in queue default: pay failed/,
  );
});

Deno.test("the heading of webhook.paused keeps the beginning that mail filters look for", () => {
  const heading = headingOf(notificationOf({ kind: "webhook.paused", labels: {} }));
  assert.equal(heading, "A webhook was paused or keeps failing");
});

Deno.test("no channel sends half a character, whether a cut or a user has made it", () => {
  for (const text of ["😀".repeat(900), `a${"😀".repeat(900)}`, "a\ud83d b\ude00"]) {
    const sample = { subject: text, message: text, atMs: NOW_MS };
    const labels = { queue: text, name: text };
    const notice = notificationOf({ rule: text, labels, first: sample, last: sample });
    const link = linkOf(notice, publicUrl);
    const messages = [
      slackMessage(notice, { url, link }),
      pagerDutyMessage(notice, { url, link, routingKey: "R".repeat(32) }),
      webhookMessage(notice, { ...facts, url, link }),
      alertmanagerMessage([notice], { url, token: null, nowMs: facts.nowMs, publicUrl }),
      { body: JSON.stringify(mailMessage(notice, { ...facts, from: "a@b", to: ["c@d"] })) },
    ];
    for (const { body } of messages) {
      assert.equal(/\\ud[89a-f]../.exec(body)?.[0], undefined);
      if (text.isWellFormed()) assert.doesNotMatch(body, /\ufffd/);
      else assert.match(body, /a\ufffd b\ufffd/);
    }
  }
});
