/**
 * Mail: checks that email channels send their passwords only with TLS.
 * @module
 */
import type { AlertChannel } from "../../actors/alert/channel.ts";
import {
  channelsExposingPasswords,
  EXPOSED_PASSWORD,
} from "../../actors/alert/delivery/exposed_passwords_driver.ts";
import { decodeSettings, SETTINGS_ID } from "../../actors/alert/settings/behaviour.ts";
import { channelOfStored } from "../../actors/alert/settings/stored_channel.ts";
import { openChannel } from "../../actors/sealed_secrets.ts";
import type { ConfigSources } from "../../config/load.ts";
import type { Config } from "../../config/schema.ts";
import { type Findings, warning } from "../../runtime/finding.ts";
import { Keyring } from "../../runtime/secrets/keyring_driver.ts";
import { SECRET_STORE, SecretMissingError } from "../../runtime/secrets/secrets_driver.ts";
import type { Store } from "../../runtime/store/port.ts";
import { ifReadable } from "../../runtime/unreadable.ts";

export async function* checkMail(
  channels: Readonly<Record<string, AlertChannel>>,
  env: ConfigSources["env"],
): Findings {
  const secrets = { ...SECRET_STORE, env: (name: string) => env[name] };
  for (const name of await channelsExposingPasswords(channels, secrets)) {
    yield warning(`alerts.channels.${name}`, EXPOSED_PASSWORD);
  }
}

/** The channels that were set through the API. `checkStoredSecrets` reports those that can't be decrypted. */
export async function* checkStoredMail(
  store: Store,
  { alerts, security }: Config,
  env: ConfigSources["env"],
): Findings {
  const keyring = new Keyring(security.encryption?.source ?? null, (name) => env[name]);
  const [settings] = await store.load([SETTINGS_ID]);
  for (const one of settings && ifReadable(() => decodeSettings(settings))?.channels || []) {
    if (one.type !== "email" || Object.hasOwn(alerts.channels, one.name)) continue;
    try {
      const opened = openChannel(one, (text, owner) => keyring.open(text, owner));
      yield* checkMail({ [one.name]: channelOfStored(opened, false) }, env);
    } catch (error) {
      if (!(error instanceof SecretMissingError)) throw error;
    }
  }
}
