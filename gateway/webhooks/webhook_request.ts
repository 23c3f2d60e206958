/**
 * WebhookRequest: what users send about webhooks.
 * @module
 */
import { JOB_STATES } from "../../actors/job/state.ts";
import type { WebhookTerms } from "../../actors/webhook/messages.ts";
import { z } from "../../deps.ts";
import { isAddress, isLoopback, isPublicAddress } from "../../runtime/http/addresses.ts";
import { instant, jobStateName, userDefinedName, whole } from "../schemas/fields.ts";
import type { FieldError } from "../schemas/validate.ts";

/** Longest address, and most patterns of one list. */
const URL_CHARS_MAX = 2_000;
const PATTERNS_MAX = 50;
/** Events of one request: as many as one turn of sending has. */
const BATCH_MAX = 100;
const SEQUENCE_MAX = 1e12;

/** What a node lets webhooks do. */
export interface WebhookRules {
  readonly allowHttp: boolean;
  readonly allowPrivate?: boolean;
  /** Whether there is a folder of secrets. */
  readonly secretFiles: boolean;
}

/** A webhook's name. */
export const webhookName = userDefinedName.meta({ id: "WebhookName" });

const PATTERN_RULE = "must be 1 to 200 characters";
const pattern = z.string().min(1, PATTERN_RULE).max(200, PATTERN_RULE);
const patterns = z.array(pattern).max(PATTERNS_MAX).default([])
  .meta({
    description:
      "Matches any of these. `*` is a wildcard: `billing*` also matches `billings`. Empty " +
      "matches all.",
  });

const SECRET_RULE = "must be whsec_ and 24 to 64 bytes in base64, or 24 to 200 other characters";
const secretText = z.string().refine(isSecret, SECRET_RULE);
const ENV_RULE = "must be a variable that begins with ORRERY_WEBHOOK_";
const FILE_RULE =
  "must be the name of a file in the secrets folder: 1 to 100 characters from A-Z a-z 0-9 . _ -";

const settings = {
  url: z.string().min(1).max(URL_CHARS_MAX)
    .meta({ description: "An https URL, or an http URL on this machine." }),
  description: z.string().max(500).nullable().default(null),
  states: z.array(jobStateName).max(JOB_STATES.length).default([])
    .meta({
      description:
        "Send an event when a job enters one of these states. Empty means all. `failed` also sends the cancellations by `sla.cancelAfter`.",
    }),
  queues: patterns,
  names: patterns,
  tags: patterns,
  progress: z.boolean().default(false)
    .meta({ description: "Whether to also send progress events." }),
  batch: whole(1, BATCH_MAX).default(1)
    .meta({
      description: "The maximum number of events per request. Above 1, the body is a JSON array.",
    }),
  secret: secretText.optional().meta({
    writeOnly: true,
    description: "The signing secret. It is never returned.",
  }),
  secretEnv: z.string().regex(/^ORRERY_WEBHOOK_[A-Z0-9_]{1,100}$/, ENV_RULE).optional(),
  secretFile: z.string().regex(/^[A-Za-z0-9_-][A-Za-z0-9._-]{0,99}$/, FILE_RULE).optional(),
};

type Settings = z.output<z.ZodObject<typeof settings>>;

const oneSecret = {
  test: ({ secret, secretEnv, secretFile }: Settings) =>
    [secret, secretEnv, secretFile].filter((one) => one !== undefined).length < 2,
  rule: { path: ["secret"], message: "set only one of secret, secretEnv and secretFile" },
};

/** The body of `PUT /webhook/{id}`; a secret that is left out stays. */
export const webhookPutSchema = z.strictObject(settings)
  .refine(oneSecret.test, oneSecret.rule).meta({ id: "WebhookSettings" });

/** The body of `POST /webhook`; without a secret one is made. */
export const webhookPostSchema = z.strictObject({ id: webhookName, ...settings })
  .refine(oneSecret.test, oneSecret.rule).meta({ id: "WebhookRequest" });

const dryRun = z.boolean().optional()
  .meta({ description: "Changes nothing, but returns the warning about skipped events." });

/** The body of `POST /webhook/{id}/replay`. */
export const replaySchema = z.union([
  z.strictObject({ from: instant, dryRun }).transform(({ from, ...rest }) => ({
    atMs: from,
    ...rest,
  })),
  z.strictObject({ sequence: whole(1, SEQUENCE_MAX), dryRun }),
], "set exactly one of from (a time) and sequence (an event number)").meta({ id: "WebhookReplay" });

/** What this node does not let webhooks do. */
export function problemsOf(
  { url, secretFile }: Settings,
  { allowHttp, secretFiles }: WebhookRules,
): readonly FieldError[] {
  const problems: FieldError[] = [];
  const wrong = addressProblem(url, allowHttp);
  if (wrong !== null) problems.push({ path: "url", message: wrong });
  if (secretFile !== undefined && !secretFiles) {
    const message = "this node has no secrets folder: set webhooks.secretsDir";
    problems.push({ path: "secretFile", message });
  }
  return problems;
}

/** What the webhook is to be like. */
export function termsOf(asked: Settings): WebhookTerms {
  const { url, description, batch, states, queues, names, tags, progress } = asked;
  return {
    url,
    description,
    batch,
    filter: { states, queues, names, tags, progress },
    secret: secretOf(asked),
  };
}

/** Why nothing may be sent to an address; null: it may. */
export function addressProblem(text: string, allowHttp: boolean): string | null {
  const url = URL.canParse(text) ? new URL(text) : null;
  if (url === null || url.hostname === "" || !["http:", "https:"].includes(url.protocol)) {
    return "must begin with https:// and name a host";
  }
  if (url.username !== "" || url.password !== "") return "must not contain a user or a password";
  if (url.hash !== "") return "must not contain a fragment";
  if (url.protocol === "https:" || allowHttp || isLoopback(url.hostname)) return null;
  return "must be https, unless it is on this machine or webhooks.allowHttp is set";
}

/** Warns of those `urls` to which nothing will be delivered, as far as that shows without a name server. */
export function privateAddressWarnings(
  urls: readonly string[],
  { allowPrivate }: WebhookRules,
): { warnings?: string[] } {
  const hosts = urls.flatMap((url) => URL.parse(url)?.hostname.replaceAll(/[[\]]/g, "") ?? []);
  const warnings = hosts
    .filter((host) => isAddress(host) ? !isPublicAddress(host) : /(^|\.)localhost$/i.test(host))
    .map((host) =>
      `url: ${host} is a private address, so nothing is delivered until webhooks.allowPrivate is set on all nodes`
    );
  return allowPrivate || warnings.length === 0 ? {} : { warnings };
}

function isSecret(text: string): boolean {
  if (!text.startsWith("whsec_")) return text.length >= 24 && text.length <= 200;
  const code = text.slice("whsec_".length);
  if (!/^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/.test(code)) return false;
  const bytes = atob(code).length;
  return bytes >= 24 && bytes <= 64;
}

function secretOf({ secret, secretEnv, secretFile }: Settings): WebhookTerms["secret"] {
  if (secret !== undefined) return { kind: "text", text: secret };
  if (secretEnv !== undefined) return { kind: "env", name: secretEnv };
  return secretFile === undefined ? null : { kind: "file", path: secretFile };
}
