/**
 * DeliveryDriver: tells a channel what a delivery job says: the handler `orrery.alert`.
 *
 * Intuition: everything that is said is made by the channel's pure part; here it is signed, sent and judged. What may
 * pass is an error that is tried again, for hours: a receiver that is away, a secret that is not there yet,
 * even a door that is closed to us. Only what no repetition mends is the end.
 *
 * Invariants: alert.DD1 (http_driver.ts), secret.SC1 (runtime/secrets/secrets_driver.ts).
 * @module
 */
import type { Clock } from "../../../runtime/clock.ts";
import { isPublicAddress } from "../../../runtime/http/addresses.ts";
import { AddressRefusedError } from "../../../runtime/http/connection.ts";
import type { EgressSettings } from "../../../runtime/http/proxy.ts";
import type { HandlerContext } from "../../../handler/define.ts";
import type {
  AlertChannel,
  EmailChannel,
  PagerDutyChannel,
  SlackChannel,
  WebhookChannel,
} from "../channel.ts";
import { addressOf, mailMessage } from "../channels/email.ts";
import type { HttpMessage } from "../channels/http_message.ts";
import { pagerDutyMessage } from "../channels/pagerduty.ts";
import { slackMessage } from "../channels/slack.ts";
import { webhookMessage } from "../channels/webhook.ts";
import { type AlertNotification, linkOf } from "../notification.ts";
import { sendToAlertmanagers } from "./alertmanager_driver.ts";
import { DeliveryError } from "./delivery_error.ts";
import { post } from "./http_driver.ts";
import type { Delivery } from "./job.ts";
import { markOf } from "./key_mark_driver.ts";
import type { RoutingKeys } from "./routing_keys.ts";
import { Secrets, type SecretStore } from "../../../runtime/secrets/secrets_driver.ts";
import { standardHeaders } from "./signature_driver.ts";
import { sendMail } from "./smtp_driver.ts";

/** What deliveries need of their node. */
export interface DeliveryOptions {
  readonly clock: Clock;
  readonly channels: () => Readonly<Record<string, AlertChannel>>;
  readonly secrets: SecretStore;
  /** Whether requests go through a proxy; absent: the defaults. */
  readonly egress?: EgressSettings | undefined;
  /** Where people find the dashboard; null: nowhere. */
  readonly publicUrl: string | null;
  /** Those that were read so far. */
  readonly routingKeys: RoutingKeys;
}

/** What a delivery uses of its attempt. */
export type DeliveryContext = Pick<
  HandlerContext,
  "jobId" | "signal" | "lastCheckpoint" | "checkpoint" | "log"
>;

/** One delivery under way. */
interface DeliveryAttempt {
  readonly notice: AlertNotification;
  /** Marks of the keys that the incident was opened with; undefined: nobody has noted them. */
  readonly openedBy: readonly string[] | undefined;
  /** All that PagerDuty may know the incident under, when these were read now. */
  readonly keysFor: (keys: readonly string[]) => readonly string[];
  readonly ctx: DeliveryContext;
  readonly secrets: Secrets;
  readonly egress: EgressSettings | undefined;
  readonly clock: Clock;
  readonly publicUrl: string | null;
}

/** The handler: `{channel, notice}` → what the receiver answered. */
export function deliveryHandler(
  { clock, channels, secrets, egress, publicUrl, routingKeys }: DeliveryOptions,
): (ctx: DeliveryContext, payload: unknown) => Promise<unknown> {
  return async (ctx, payload) => {
    const { channel: name, notice: notification, keys: openedBy } = payload as Delivery;
    const channel = Object.hasOwn(channels(), name) ? channels()[name] : undefined;
    if (channel === undefined) {
      throw new DeliveryError(`there is no channel ${name} in this node's configuration`);
    }
    const attempt: DeliveryAttempt = {
      notice: notification,
      openedBy,
      ctx,
      clock,
      publicUrl,
      secrets: new Secrets(secrets),
      egress,
      keysFor: (keys) => routingKeys.seen(receiverOf(name, channel), keys),
    };
    try {
      return await deliver(channel, attempt);
    } catch (error) {
      throw redacted(error, attempt.secrets);
    }
  };
}

/** Earlier keys of a channel that was set through the API don't follow it to another address (alert.AS5). */
function receiverOf(name: string, channel: AlertChannel): string {
  const isStored = channel.type === "pagerduty" && channel.routingKey.kind === "given";
  return isStored ? JSON.stringify([name, channel.url]) : name;
}

async function deliver(channel: AlertChannel, attempt: DeliveryAttempt): Promise<unknown> {
  const { notice: notification, secrets, egress, clock, publicUrl, ctx: { signal } } = attempt;
  switch (channel.type) {
    case "email":
      return await sendEmail(channel, attempt);
    case "alertmanager":
      return await sendToAlertmanagers(channel, [notification], {
        clock,
        signal,
        secrets,
        egress,
        publicUrl,
      });
    case "pagerduty":
      return await sendToPagerDuty(channel, attempt);
    default:
      return await post(await httpMessage(channel, attempt), {
        channel,
        clock,
        signal,
        secrets,
        egress,
      });
  }
}

async function httpMessage(
  channel: SlackChannel | WebhookChannel,
  { notice: notification, ctx: { jobId: id }, secrets, clock, publicUrl }: DeliveryAttempt,
): Promise<HttpMessage> {
  const url = (await secrets.address(channel.url)).href;
  const link = linkOf(notification, publicUrl);
  if (channel.type === "slack") return slackMessage(notification, { url, link });
  const message = webhookMessage(notification, { id, url, link });
  const secret = await secrets.readIf(channel.secret);
  const own = standardHeaders({ id, nowMs: clock.wallMs(), secret, body: message.body });
  return { ...message, headers: { ...message.headers, ...own } };
}

/**
 * An incident is known under the routing key that it was opened with: its end goes to that, or to all that it may be
 * (routing_keys.ts). PagerDuty takes an end under any other key, too, and leaves the incident open.
 */
async function sendToPagerDuty(
  channel: PagerDutyChannel,
  { notice: notification, openedBy, secrets, egress, clock, publicUrl, keysFor, ctx: { signal } }:
    DeliveryAttempt,
): Promise<unknown> {
  const link = linkOf(notification, publicUrl);
  const url = (await secrets.address(channel.url)).href;
  const keys = keysFor(await secrets.readAll(channel.routingKey)).map((key) => secrets.keep(key));
  const send = (routingKey: string) =>
    post(pagerDutyMessage(notification, { url, routingKey, link }), {
      channel,
      clock,
      signal,
      secrets,
      egress,
    });
  const [present = ""] = keys;
  if (notification.status === "firing") return { ...await send(present), key: markOf(present) };
  const needed = openedBy === undefined
    ? keys
    : keys.filter((key) => openedBy.includes(markOf(key)));
  const told = await Promise.allSettled(needed.map(send));
  for (const [at, one] of told.entries()) {
    // Of keys that it may be, one that is good no longer counts for nothing.
    const counts = openedBy !== undefined || at === 0;
    if (one.status === "rejected" && (counts || one.reason.retryable !== false)) throw one.reason;
  }
  if (needed.length < (openedBy?.length ?? 0)) throw new DeliveryError(KEY_MISSING);
  return { status: 202 };
}

/** Another node may have the key, and somebody may put it back. */
const KEY_MISSING =
  "the incident stays open in PagerDuty: it was opened with a routing key that this node no " +
  "longer has; add that key on a line below the current one, or resolve the incident in " +
  "PagerDuty";

/** Whom the server refuses for now is tried again, alone: nobody gets a mail twice, and nobody is left out. */
async function sendEmail(
  channel: EmailChannel,
  { notice: notification, ctx, secrets, publicUrl }: DeliveryAttempt,
): Promise<unknown> {
  const { from, to, requireTls, allowPrivate } = channel;
  const { settled = [] } = (ctx.lastCheckpoint ?? {}) as { readonly settled?: readonly string[] };
  const link = linkOf(notification, publicUrl);
  const message = mailMessage(notification, { id: ctx.jobId, from, to, link });
  const { accepted, refused } = await sendMail(message, {
    url: await secrets.address(channel.url),
    to: to.filter((one) => !settled.includes(one)),
    password: await secrets.readIf(channel.password),
    ca: channel.caFile === undefined ? null : await secrets.text(channel.caFile),
    requireTls,
    allows: (address) => allowPrivate || isPublicAddress(address),
    signal: ctx.signal,
  });
  const later = refused.filter(({ passing }) => passing);
  const never = refused.filter(({ passing }) => !passing);
  const said = (list: typeof refused) =>
    list.map(({ address, why }) => `${address} (${why})`).join(", ");
  if (never.length > 0) ctx.log(`the mail server refused ${said(never)}`);
  if (later.length > 0) {
    const over = new Set([...accepted, ...never.map(({ address }) => address)]);
    const done = to.filter((one) => settled.includes(one) || over.has(addressOf(one)));
    await ctx.checkpoint({ settled: done });
    throw new DeliveryError(`the mail server temporarily refused ${said(later)}`);
  }
  if (notification.test === true && never.length > 0) {
    throw new DeliveryError(`the mail server refused ${said(never)}`, { retryable: false });
  }
  return { refused: never.map(({ address }) => address) };
}

/** What users see of a failure (secret.SC1). */
function redacted(error: unknown, secrets: Secrets): unknown {
  if (error instanceof AddressRefusedError) {
    return new DeliveryError(
      "the receiver's address is private: to allow it, set webhooks.allowPrivate in the nodes' " +
        "configuration file, or allowPrivate of a channel that is defined there",
    );
  }
  const clean = (text: string) => secrets.clean(text);
  if (error instanceof DeliveryError) return error.cleaned(clean);
  return new DeliveryError(clean(error instanceof Error ? error.message : String(error)));
}
