import assert from "node:assert/strict";
import type { AlertChannel } from "../../actors/alert/channel.ts";
import {
  type DeliveryContext,
  deliveryHandler,
} from "../../actors/alert/delivery/delivery_driver.ts";
import { DELIVERY_TIMEOUT_MS } from "../../actors/alert/delivery/job.ts";
import { SILENCE_MS_MAX } from "../../actors/alert/delivery/smtp_driver.ts";
import { markOf } from "../../actors/alert/delivery/key_mark_driver.ts";
import { RoutingKeys } from "../../actors/alert/delivery/routing_keys.ts";
import type { AlertNotification } from "../../actors/alert/notification.ts";
import { ANSWERS, MAIL_ANSWERS, type Meaning } from "../../actors/alert/testing/answers.ts";
import { notificationOf } from "../../actors/alert/testing/samples.ts";
import { failureOf } from "../../handler/attempt/failure.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { isInstalled } from "../../tools/programs.ts";
import { newCertificate } from "../support/certificate.ts";
import { Receiver } from "../support/receiver.ts";
import { SmtpServer } from "../support/smtp_server.ts";

const TO = ["ops@example.com", "Boss <boss@example.com>"];
const secret = { kind: "env", name: "SECRET" } as const;

/** One job that notifies `channel`, attempt by attempt. */
function telling(
  channel: AlertChannel,
  { notice = notificationOf(), env = "routing-key-1", routingKeys = new RoutingKeys(), keys }: {
    readonly notice?: AlertNotification;
    readonly env?: string;
    readonly routingKeys?: RoutingKeys;
    readonly keys?: readonly string[];
  } = {},
) {
  const kept: { checkpoint: unknown } = { checkpoint: null };
  const lines: string[] = [];
  const run = deliveryHandler({
    clock: systemClock,
    channels: () => ({ ops: channel }),
    publicUrl: null,
    routingKeys,
    secrets: { env: () => env, readFile: (path) => Deno.readTextFile(path) },
  });
  const attempt = async (): Promise<{ means: Meaning; waitMs?: number; error?: string }> => {
    const ctx: DeliveryContext = {
      jobId: "alert~abc@notice-1",
      signal: new AbortController().signal,
      lastCheckpoint: kept.checkpoint,
      checkpoint: (value) => Promise.resolve(void (kept.checkpoint = value)),
      log: (...parts) => void lines.push(parts.join(" ")),
    };
    try {
      await run(ctx, { channel: "ops", notice, ...(keys !== undefined && { keys }) });
      return { means: "told" };
    } catch (thrown) {
      const { retryable, retryAfterMs: waitMs = 0, retryNoSooner, error } = failureOf(thrown);
      assert.equal(retryNoSooner, true, "no wish of a receiver makes the backoff shorter");
      return { means: retryable ? "again" : "never", waitMs, error: error.message };
    }
  };
  return { attempt, lines };
}

function channelOf(type: keyof typeof ANSWERS, url: string): AlertChannel {
  const shared = { url: { kind: "plain", url }, allowPrivate: true } as const;
  switch (type) {
    case "slack":
      return { type, ...shared };
    case "pagerduty":
      return { type, ...shared, routingKey: secret };
    case "alertmanager":
      return { type, ...shared, token: null };
    case "webhook":
      return { type, ...shared, secret: null };
  }
}

Deno.test("each receiver's documented answers are interpreted correctly", async () => {
  for (const type of Object.keys(ANSWERS) as (keyof typeof ANSWERS)[]) {
    for (const { status, means, body, headers, waitMs = 0 } of ANSWERS[type]) {
      await using receiver = Receiver.start();
      receiver.answer(status, { body, headers });
      const outcome = await telling(channelOf(type, receiver.url)).attempt();
      const what = `${type} ${status} ${body ?? JSON.stringify(headers)}`;
      assert.equal(outcome.means, means, what);
      if (means === "told") continue;
      assert.equal(outcome.waitMs, waitMs, what);
      assert.ok(outcome.error?.startsWith(`the receiver answered ${status}`), outcome.error);
    }
  }
});

Deno.test("an error quotes no part of a secret that the receiver echoes", async () => {
  await using receiver = Receiver.start();
  receiver.answer(400, { body: `${" ".repeat(190)}routing-key-1` });
  const { error } = await telling(channelOf("pagerduty", receiver.url)).attempt();
  assert.match(error!, /answered 400: +\[secret\]$/);
});

const mailbox = (port: number, more = {}): AlertChannel => ({
  type: "email",
  allowPrivate: true,
  from: "Orrery <orrery@example.com>",
  to: TO,
  url: { kind: "plain", url: `smtp://orrery@127.0.0.1:${port}` },
  password: secret,
  requireTls: false,
  ...more,
});

Deno.test("whatever a mail server answers, no recipient is missed, mailed twice, or tried in vain", async () => {
  for (const { says, means, has } of MAIL_ANSWERS) {
    await using smtp = SmtpServer.start();
    smtp.answer = (line) => Object.entries(says).find(([begin]) => line.startsWith(begin))?.[1];
    const { attempt, lines } = telling(mailbox(smtp.port));
    const what = JSON.stringify(says);
    assert.equal((await attempt()).means, means, what);
    const all = ["ops@example.com", "boss@example.com"];
    const received = () => smtp.mails.flatMap(({ to }) => to);
    assert.deepEqual(received(), has ?? (means === "told" ? all : []), what);
    if (means === "told" && has !== undefined) assert.match(lines.join(), /boss@.*No such user/);
    if (means !== "again") continue;
    smtp.answer = () => undefined;
    assert.equal((await attempt()).means, "told", what);
    assert.deepEqual(received().toSorted(), all.toSorted(), what);
  }
});

Deno.test("a mail reaches an address that is in quotes or has a name behind it", async () => {
  await using smtp = SmtpServer.start();
  const to = ['"ops@example.com"', "<boss@example.com> Boss"];
  await telling(mailbox(smtp.port, { to })).attempt();
  assert.deepEqual(smtp.mails.flatMap(({ to }) => to), ["ops@example.com", "boss@example.com"]);
});

Deno.test("an invalid address is named, isn't tried again, and costs no other recipient the mail", async () => {
  await using smtp = SmtpServer.start();
  const invalid = "boss@exam ple.com";
  const { attempt, lines } = telling(mailbox(smtp.port, { to: ["ops@example.com", invalid] }));
  assert.equal((await attempt()).means, "told");
  assert.deepEqual(smtp.mails.flatMap(({ to }) => to), ["ops@example.com"]);
  assert.match(lines.join(), /Invalid recipient "boss@exam ple\.com"/);
  for (const fields of [{ to: [invalid] }, { from: invalid }]) {
    assert.equal((await telling(mailbox(smtp.port, fields)).attempt()).means, "never");
  }
});

Deno.test("a mail server may take ten minutes to accept a mail (RFC 5321 §4.5.3.2.6)", () => {
  assert.ok(SILENCE_MS_MAX >= 600_000 && DELIVERY_TIMEOUT_MS > SILENCE_MS_MAX);
});

Deno.test({
  name: "a receiver with a certificate of its own is accepted through the channel's caFile",
  ignore: !isInstalled("openssl"),
  async fn() {
    const certificate = await newCertificate();
    const caFile = await Deno.makeTempFile();
    await Deno.writeTextFile(caFile, certificate.cert);
    await using smtp = SmtpServer.start(certificate);
    await using receiver = Receiver.start(certificate);
    const url = { kind: "plain", url: `smtps://orrery@127.0.0.1:${smtp.port}` };
    for (const channel of [mailbox(smtp.port, { url }), channelOf("slack", receiver.url)]) {
      const refused = await telling(channel).attempt();
      assert.match(refused.error ?? "", /self-signed certificate; .*caFile/, channel.type);
      assert.deepEqual(await telling({ ...channel, caFile }).attempt(), { means: "told" });
    }
    await Deno.remove(caFile);
    assert.deepEqual([smtp.mails.length, receiver.requests.length], [1, 1]);
  },
});

Deno.test("an incident's end reaches PagerDuty also by earlier routing keys", async () => {
  await using receiver = Receiver.start();
  const channel = channelOf("pagerduty", receiver.url);
  const routingKeys = new RoutingKeys();
  const keysFor = async (notice: Partial<AlertNotification>, env: string) => {
    receiver.requests.length = 0;
    await telling(channel, { notice: notificationOf(notice), env, routingKeys }).attempt();
    return receiver.requests.map(({ body }) => body["routing_key"]).toSorted();
  };
  const both = "key-2\nkey-1\n";
  assert.deepEqual(await keysFor({}, both), ["key-2"]);
  assert.deepEqual(await keysFor({ status: "resolved" }, both), ["key-1", "key-2"]);
  // The file was replaced while the node runs, which remembers the earlier keys.
  assert.deepEqual(await keysFor({}, "key-3"), ["key-3"]);
  assert.deepEqual(await keysFor({ status: "resolved" }, "key-3"), ["key-1", "key-2", "key-3"]);
});

Deno.test("an incident in PagerDuty is closed by the key that opened it, or the reason why not is reported", async () => {
  await using receiver = Receiver.start();
  const channel = channelOf("pagerduty", receiver.url);
  const end = async (env: string) => {
    receiver.requests.length = 0;
    const notice = notificationOf({ status: "resolved" });
    const outcome = await telling(channel, { notice, env, keys: [markOf("key-1")] }).attempt();
    return { ...outcome, by: receiver.requests.map(({ body }) => body["routing_key"]) };
  };
  assert.deepEqual(await end("key-2\nkey-1"), { means: "told", by: ["key-1"] });
  const { means, error, by } = await end("key-2");
  assert.deepEqual([means, by], ["again", []]);
  assert.match(
    error ?? "",
    /stays open in PagerDuty: .* no longer has; add that key on a line below/,
  );
  receiver.answer(400);
  assert.equal((await end("key-1")).means, "never");
});

Deno.test("every Alertmanager is notified; an unreachable one delays no other", async () => {
  await using one = Receiver.start();
  await using other = Receiver.start();
  const { attempt } = telling(channelOf("alertmanager", `${one.url} ${other.url}/am/`));
  assert.equal((await attempt()).means, "told");
  assert.deepEqual([...one.requests, ...other.requests].map(({ path }) => path), [
    ...["/api/v2/alerts", "/am/api/v2/alerts"],
  ]);
  await one.down();
  assert.equal((await attempt()).means, "told");
  await other.down();
  assert.equal((await attempt()).means, "again");
});
