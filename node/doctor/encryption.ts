/**
 * Encryption: checks that the stored secrets of alert channels and webhooks are encrypted, and can be decrypted.
 * @module
 */
import { decodeSettings, SETTINGS_ID } from "../../actors/alert/settings/behaviour.ts";
import { Keyring } from "../../runtime/secrets/keyring_driver.ts";
import { keyIdsOfWebhook, openChannel, openWebhook } from "../../actors/sealed_secrets.ts";
import { decodeWebhook, WEBHOOK_KIND } from "../../actors/webhook/codec.ts";
import type { ConfigSources } from "../../config/load.ts";
import type { Config } from "../../config/schema.ts";
import { keyIdOf } from "../../runtime/secrets/sealed_text.ts";
import type { Store } from "../../runtime/store/port.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import type { AlertChannel, Webhooks } from "../../sdk/typescript/client/api_types.ts";
import { everyActor } from "./every_actor.ts";
import { runningNode } from "./running_node.ts";
import { error, type Findings, note, ok, reasonOf, warning } from "../../runtime/finding.ts";

const FIELD = "security.encryption";

const UNENCRYPTED =
  "secrets of webhooks and alert channels that are set through the API are stored " +
  "unencrypted, also in backups: configure an encryption key, see docs/reference/security.md";
const NONE_YET = `no secrets are stored yet, but ${UNENCRYPTED}`;

/**
 * The keys themselves. `checkCredentials` reports a file or variable that is missing. A set-up without a key only gets a
 * warning if its store has secrets (`checkStoredSecrets`) or can't be read: otherwise `--strict` would fail needlessly.
 * A store that is `held` by its running node is left to `askForStoredSecrets`.
 */
export function* checkEncryptionKeys(
  { security }: Config,
  env: ConfigSources["env"],
  store: "absent" | "read" | "held" | "unread",
): Findings {
  if (security.encryption === null || security.encryption.decrypt) {
    if (store === "unread") yield warning(FIELD, UNENCRYPTED);
    if (store === "absent") yield ok(FIELD, NONE_YET);
  }
  if (security.encryption === null) return;
  const ids = new Keyring(security.encryption.source, (name) => env[name]).ids();
  yield ok(FIELD, `has the keys ${ids.join(", ")}`);
}

/** For a set-up without a key whose node holds the store: asks that node whether it has anything to encrypt. */
export async function* askForStoredSecrets(
  { node, security: { encryption } }: Config,
  key: string | undefined,
): Findings {
  if (encryption !== null && !encryption.decrypt) return;
  const { read } = await runningNode(node);
  try {
    const { channels }: { channels: AlertChannel[] } = JSON.parse(
      await read("/alerts/channels", key),
    );
    const { webhooks }: Webhooks = JSON.parse(await read("/webhooks", key));
    const plain = [
      ...channels.filter(({ source }) => source === "api").map(({ name }) => `channel ${name}`),
      ...webhooks.map(({ id }) => `webhook ${id}`),
    ];
    yield plain.length === 0
      ? ok(FIELD, NONE_YET)
      : warning(FIELD, `${plain.join(", ")}: ${UNENCRYPTED}`);
  } catch (thrown) {
    yield note(
      FIELD,
      `the node didn't say whether it has secrets (${reasonOf(thrown)}): set ORRERY_KEY to a key ` +
        `with the scopes read and admin. If it has any, ${UNENCRYPTED}`,
    );
  }
}

export async function* checkStoredSecrets(
  store: Store,
  { security: { encryption } }: Config,
  env: ConfigSources["env"],
): Findings {
  const keyring = new Keyring(encryption?.source ?? null, (name) => env[name]);
  const open = (text: string, owner: string) => keyring.open(text, owner);
  const all: { name: string; ids: (string | null)[]; open: () => unknown }[] = [];
  const [settings] = await store.load([SETTINGS_ID]);
  for (const one of settings && ifReadable(() => decodeSettings(settings))?.channels || []) {
    all.push({
      name: `channel ${one.name}`,
      ids: [keyIdOf(one.url)],
      open: () => openChannel(one, open),
    });
  }
  for await (const snapshot of everyActor(store, WEBHOOK_KIND)) {
    const webhook = ifReadable(() => decodeWebhook(snapshot));
    if (webhook?.deletedAtMs !== null) continue;
    const { spec } = webhook;
    const { name } = spec;
    all.push({
      name: `webhook ${name}`,
      ids: keyIdsOfWebhook(spec),
      open: () => openWebhook(name, spec, open),
    });
  }
  const readable = [];
  for (const one of all) {
    try {
      one.open();
      readable.push(one);
    } catch (thrown) {
      yield error(FIELD, `the ${one.name} can't be used: ${reasonOf(thrown)}`);
    }
  }
  if (encryption === null || encryption.decrypt) {
    const plain = all.filter(({ ids }) => ids.includes(null)).map(({ name }) => name);
    if (all.length === 0) yield ok(FIELD, NONE_YET);
    if (plain.length > 0) yield warning(FIELD, `${plain.join(", ")}: ${UNENCRYPTED}`);
    return;
  }
  if (readable.length === 0) return;
  const [first] = keyring.ids();
  const behind = readable.filter(({ ids }) => ids.some((id) => id !== first)).map(({ name }) =>
    name
  );
  yield behind.length === 0
    ? ok(FIELD, `${readable.length} channels and webhooks are encrypted with the key ${first}`)
    : warning(
      FIELD,
      `not yet encrypted with the key ${first}: ${behind.join(", ")}; ` +
        "keep the other keys until a node has run with this configuration",
    );
}
