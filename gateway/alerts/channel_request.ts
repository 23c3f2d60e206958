/**
 * ChannelRequest: a channel as it is set through the API, and as it is shown.
 *
 * Invariant: alert.AS5. No answer has a secret, nor more of an address than its host. A secret that is left out of a
 * change is kept only while the address stays, or it could be sent to a server that reveals it.
 * @module
 */
import { type AlertChannel, secretOfChannel } from "../../actors/alert/channel.ts";
import type { StoredChannel } from "../../actors/alert/settings/stored_channel.ts";
import { mailbox, PAGERDUTY_URL } from "../../config/alerts/channels.ts";
import { z } from "../../deps.ts";
import { keyIdOf } from "../../runtime/secrets/sealed_text.ts";
import type { FailedDelivery } from "../../services/alerts/delivery_errors.ts";
import { iso } from "../schemas/moment.ts";
import { moment, warnings } from "../schemas/responses.ts";
import { type Checked, refused } from "../schemas/validate.ts";
import { addressProblem } from "../webhooks/webhook_request.ts";

const type = z.enum(
  ["slack", "pagerduty", "email", "webhook", "alertmanager"],
  "must be slack, pagerduty, email, webhook or alertmanager",
);

/** Where a rule or channel was set. */
export const source = z.enum(["file", "api"]).meta({
  description: "Entries from the configuration file can't be changed through the API.",
});

/** The body of `PUT /alerts/channels/{name}` (alert.AS2). */
export const channelSchema = z.strictObject({
  type,
  url: z.string().trim().min(1).max(2_000).optional()
    .meta({
      description:
        "Omit to keep the current address. Separate several Alertmanager URLs with spaces.",
    }),
  secret: z.string().trim().min(1).max(2_000).regex(/^\P{Cc}*$/u, "must be one line").nullable()
    .optional().meta({
      description:
        "The routing key, password, signing secret or token. Omit to keep the current one; " +
        "null removes it.",
    }),
  from: mailbox.optional(),
  to: z.array(mailbox).min(1).max(20).optional(),
  requireTls: z.boolean().optional().meta({
    description: "Send no mail without TLS. The default is true if there is a password.",
  }),
}).meta({ id: "AlertChannelRequest" });

/** A channel, without its secrets. */
export const channelResponseSchema = z.strictObject({
  name: z.string(),
  type,
  source,
  host: z.string().nullable().meta({
    description: "Null: the address is in a file or a variable.",
  }),
  hasSecret: z.boolean(),
  from: z.string().optional(),
  to: z.array(z.string()).optional(),
  requireTls: z.boolean().optional(),
  lastError: z.strictObject({ message: z.string(), at: moment, jobId: z.string() }).nullable()
    .meta({ description: "Why the latest delivery or test failed; null after a success." }),
  warnings,
}).meta({ id: "AlertChannel" });

/** What is stored for a request; `before`: the channel whose fields it keeps if it leaves them out (alert.AS5). */
export function channelToStore(
  asked: z.output<typeof channelSchema>,
  { name, before, allowHttp }: {
    readonly name: string;
    readonly before: StoredChannel | undefined;
    readonly allowHttp: boolean;
  },
): Checked<StoredChannel> {
  const { type } = asked;
  const kept = before?.type === type ? before : undefined;
  if (kept !== undefined && asked.url === undefined && keyIdOf(kept.url) !== null) {
    return refused("url", "must be given again: this node has no key to decrypt the stored one");
  }
  const url = asked.url ?? kept?.url ?? (type === "pagerduty" ? PAGERDUTY_URL : undefined);
  if (url === undefined) return refused("url", "is required");
  const wrong = (type === "alertmanager" ? url.split(/\s+/) : [url])
    .map((one) => type === "email" ? mailServerProblem(one) : addressProblem(one, allowHttp)).find(
      Boolean,
    );
  if (wrong) return refused("url", wrong);
  if (asked.secret === undefined && kept?.secret && kept.url !== url) {
    return refused("secret", "must be given again when the address changes");
  }
  const { secret = kept?.secret ?? null } = asked;
  if (type === "pagerduty" && secret === null) {
    return refused("secret", "is required: the routing key");
  }
  if (type === "slack" && secret !== null) return refused("secret", "Slack needs only the address");
  for (const field of ["from", "to", "requireTls"] as const) {
    const isGiven = asked[field] !== undefined;
    if (type !== "email" && isGiven) return refused(field, "is only for email");
    if (type === "email" && !isGiven && kept === undefined && field !== "requireTls") {
      return refused(field, "is required");
    }
  }
  // Doing without TLS was chosen for one server, and not for a password that came later.
  const isSameRisk = kept?.url === url && (kept.secret !== null || secret === null);
  const { requireTls: _, ...withoutTls } = kept ?? {};
  const lasting = kept?.requireTls === false && !isSameRisk ? withoutTls : kept;
  return { ok: true, value: { ...lasting, ...asked, name, url, secret } };
}

function mailServerProblem(text: string): string | null {
  const url = URL.canParse(text) ? new URL(text) : null;
  if (!url?.hostname || !/^smtps?:$/.test(url.protocol)) {
    return "must begin with smtp:// or smtps:// and name a host";
  }
  return url.password === "" ? null : "must not contain a password: pass it in the secret field";
}

/** What may be known of a channel (alert.AS5). */
export function channelView(channel: AlertChannel, failed: FailedDelivery | null) {
  const { type, url } = channel;
  const urls = url.kind !== "plain"
    ? []
    : type === "alertmanager"
    ? url.url.split(/\s+/)
    : [url.url];
  return {
    type,
    host: urls.map((one) => new URL(one).host).join(" ") || null,
    hasSecret: secretOfChannel(channel) !== null,
    ...(type === "email" && { from: channel.from, to: channel.to, requireTls: channel.requireTls }),
    lastError: failed && { message: failed.message, at: iso(failed.atMs), jobId: failed.jobId },
  };
}
