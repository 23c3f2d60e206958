/**
 * Encryption: checks that the stored secrets of alert channels and webhooks are encrypted, and can be decrypted.
 * @module
 */
import { decodeSettings, SETTINGS_ID } from "../../actors/alert/settings/behaviour.ts";
import { Keyring } from "../../actors/secret/keyring_driver.ts";
import { keyIdOf, keyIdsOfWebhook, openChannel, openWebhook } from "../../actors/secret/sealed.ts";
import { decodeWebhook, WEBHOOK_KIND } from "../../actors/webhook/codec.ts";
import type { ConfigSources } from "../../config/load.ts";
import type { Config } from "../../config/schema.ts";
import type { Store } from "../../runtime/store/port.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { everyActor } from "./every_actor.ts";
import { error, type Findings, ok, reasonOf, warning } from "./finding.ts";

const FIELD = "security.encryption";

/** The keys themselves. `checkCredentials` reports a file or variable that is missing. */
export function* checkEncryptionKeys({ security }: Config, env: ConfigSources["env"]): Findings {
  if (security.encryption === null || security.encryption.decrypt) {
    yield warning(
      FIELD,
      "secrets of webhooks and alert channels that are set through the API are stored " +
        "unencrypted, also in backups: configure an encryption key, see docs/security.md",
    );
  }
  if (security.encryption === null) return;
  const ids = new Keyring(security.encryption.source, (name) => env[name]).ids();
  yield ok(FIELD, `has the keys ${ids.join(", ")}`);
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
  if (encryption === null || encryption.decrypt || readable.length === 0) return;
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
