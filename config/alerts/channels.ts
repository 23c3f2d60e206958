/**
 * AlertChannels: the channels of alerts in `cluster.json`.
 *
 * Intuition: secrets are in a file or in an environment variable, which the configuration names. An address that is no
 * secret may be in the configuration itself.
 * @module
 */
import { z } from "../../deps.ts";
import { name, type Secret, secretOf, secretVariable } from "../values.ts";

const file = z.string().min(1).optional();
const env = secretVariable().optional();
/** A mail address. */
export const mailbox = z.string().regex(
  /^[^\r\n@]{1,200}@[^\r\n@]{1,200}$/,
  "must be an email address",
);

const address = z.string().min(1).max(2_000);
/** Several addresses are one text, as in a file. */
const listed = (urls: string | readonly string[]) => [urls].flat().join(" ");

/** The fields of all channels. */
const shared = {
  url: address.optional(),
  urlFile: file,
  urlEnv: env,
  allowPrivate: z.boolean().default(false),
  caFile: file,
};

const request = z.discriminatedUnion("type", [
  z.strictObject({ type: z.literal("slack"), ...shared }),
  z.strictObject({
    type: z.literal("pagerduty"),
    ...shared,
    routingKeyFile: file,
    routingKeyEnv: env,
  }),
  z.strictObject({
    type: z.literal("email"),
    ...shared,
    from: mailbox,
    to: z.array(mailbox).min(1).max(20),
    passwordFile: file,
    passwordEnv: env,
    requireTls: z.boolean().optional(),
  }),
  z.strictObject({ type: z.literal("webhook"), ...shared, secretFile: file, secretEnv: env }),
  z.strictObject({
    type: z.literal("alertmanager"),
    ...shared,
    url: z.union([address, z.array(address).min(1).max(10)]).transform(listed).optional(),
    tokenFile: file,
    tokenEnv: env,
  }),
], 'needs a "type": slack, pagerduty, email, webhook or alertmanager');

type ChannelRequest = z.output<typeof request>;
type Texts = Readonly<Record<string, unknown>>;

/** The address for PagerDuty's events. */
export const PAGERDUTY_URL = "https://events.pagerduty.com/v2/enqueue";

/** One channel, in the form of actors/alert/channel.ts. */
const channel = request.superRefine((asked, context) => {
  for (const { path, message } of problemsOf(asked)) {
    context.addIssue({ code: "custom", path: [path], message });
  }
}).transform(channelOf);

/** All channels, by name. */
export const channels = z.record(name(), channel);

function* problemsOf(asked: ChannelRequest): Generator<{ path: string; message: string }> {
  const places = ["url", "urlFile", "urlEnv"].filter((key) => (asked as Texts)[key] !== undefined);
  if (places.length > 1 || (places.length === 0 && asked.type !== "pagerduty")) {
    yield { path: "url", message: "set one of url, urlFile and urlEnv" };
  }
  if (asked.url !== undefined) {
    const urls = asked.type === "alertmanager" ? asked.url.split(" ") : [asked.url];
    const problem = urls.map((url) => addressProblem(url, asked.type === "email")).find(Boolean);
    if (problem) yield { path: "url", message: problem };
  }
  const secret = SECRET_OF[asked.type];
  if (secret === null) return;
  const given = [`${secret}File`, `${secret}Env`].filter((key) =>
    (asked as Texts)[key] !== undefined
  );
  if (given.length > 1 || (given.length === 0 && asked.type === "pagerduty")) {
    yield { path: `${secret}File`, message: `set one of ${secret}File and ${secret}Env` };
  }
}

/** The name of each type's secret. */
const SECRET_OF = {
  slack: null,
  pagerduty: "routingKey",
  email: "password",
  webhook: "secret",
  alertmanager: "token",
} as const;

function addressProblem(text: string, mail: boolean): string | null {
  const url = URL.canParse(text) ? new URL(text) : null;
  const known = mail ? ["smtp:", "smtps:"] : ["http:", "https:"];
  if (url === null || url.hostname === "" || !known.includes(url.protocol)) {
    return `must begin with ${known.map((one) => `${one}//`).join(" or ")} and name a host`;
  }
  if (url.password !== "") {
    return "must not contain a password: put it in a file or an environment variable";
  }
  return !mail && url.username !== "" ? "must not contain a user" : null;
}

function channelOf(asked: ChannelRequest) {
  const { allowPrivate, caFile } = asked;
  const url = asked.url === undefined && asked.urlFile === undefined && asked.urlEnv === undefined
    ? { kind: "plain" as const, url: PAGERDUTY_URL }
    : asked.url !== undefined
    ? { kind: "plain" as const, url: asked.url }
    : secretOf(asked.urlFile, asked.urlEnv) as Secret;
  const base = { url, allowPrivate, ...(caFile !== undefined && { caFile }) };
  switch (asked.type) {
    case "slack":
      return { type: asked.type, ...base };
    case "pagerduty": {
      const routingKey = secretOf(asked.routingKeyFile, asked.routingKeyEnv) as Secret;
      return { type: asked.type, ...base, routingKey };
    }
    case "email": {
      const password = secretOf(asked.passwordFile, asked.passwordEnv);
      const { from, to, requireTls = password !== null } = asked;
      return { type: asked.type, ...base, from, to, requireTls, password };
    }
    case "webhook":
      return { type: asked.type, ...base, secret: secretOf(asked.secretFile, asked.secretEnv) };
    case "alertmanager":
      return { type: asked.type, ...base, token: secretOf(asked.tokenFile, asked.tokenEnv) };
  }
}
