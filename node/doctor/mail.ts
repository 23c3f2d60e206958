/**
 * Mail: names the email channels that may send a password without TLS, and those whose server lacks the TLS they need.
 * @module
 */
import type { AlertChannel } from "../../actors/alert/channel.ts";
import {
  channelsExposingPasswords,
  EXPOSED_PASSWORD,
} from "../../actors/alert/delivery/exposed_passwords_driver.ts";
import { NO_STARTTLS, offersStartTls } from "../../actors/alert/delivery/smtp_driver.ts";
import { decodeSettings, SETTINGS_ID } from "../../actors/alert/settings/behaviour.ts";
import { channelOfStored } from "../../actors/alert/settings/stored_channel.ts";
import { openChannel } from "../../actors/sealed_secrets.ts";
import type { ConfigSources } from "../../config/load.ts";
import type { Config } from "../../config/schema.ts";
import { error, type Findings, note, reasonOf, warning } from "../../runtime/finding.ts";
import { isPublicAddress } from "../../runtime/http/addresses.ts";
import { Keyring } from "../../runtime/secrets/keyring_driver.ts";
import { SECRET_STORE, SecretMissingError, Secrets } from "../../runtime/secrets/secrets_driver.ts";
import type { Store } from "../../runtime/store/port.ts";
import { ifReadable } from "../../runtime/unreadable.ts";

/** How long a mail server may take to answer, ms. */
const ANSWER_MS = 5_000;

export async function* checkMail(
  channels: Readonly<Record<string, AlertChannel>>,
  env: ConfigSources["env"],
): Findings {
  const secrets = { ...SECRET_STORE, env: (name: string) => env[name] };
  for (const name of await channelsExposingPasswords(channels, secrets)) {
    yield warning(`alerts.channels.${name}`, EXPOSED_PASSWORD);
  }
  for (const [name, channel] of Object.entries(channels)) {
    yield* checkStartTls(`alerts.channels.${name}`, channel, new Secrets(secrets));
  }
}

async function* checkStartTls(subject: string, channel: AlertChannel, secrets: Secrets): Findings {
  if (channel.type !== "email" || !channel.requireTls) return;
  try {
    const url = await secrets.address(channel.url);
    if (url.protocol === "smtps:") return;
    const ca = channel.caFile === undefined ? null : await secrets.text(channel.caFile);
    const allows = (address: string) => channel.allowPrivate || isPublicAddress(address);
    if (!await offersStartTls({ url, ca, allows }, ANSWER_MS)) yield error(subject, NO_STARTTLS);
  } catch (thrown) {
    yield note(subject, `couldn't check that the mail server has STARTTLS: ${reasonOf(thrown)}`);
  }
}

/** The channels that were set through the API. `checkStoredSecrets` reports those that can't be decrypted. */
export async function* checkStoredMail(
  store: Store,
  { alerts, security, webhooks }: Config,
  env: ConfigSources["env"],
): Findings {
  const keyring = new Keyring(security.encryption?.source ?? null, (name) => env[name]);
  const [settings] = await store.load([SETTINGS_ID]);
  for (const one of settings && ifReadable(() => decodeSettings(settings))?.channels || []) {
    if (one.type !== "email" || Object.hasOwn(alerts.channels, one.name)) continue;
    try {
      const opened = openChannel(one, (text, owner) => keyring.open(text, owner));
      yield* checkMail({ [one.name]: channelOfStored(opened, webhooks.allowPrivate) }, env);
    } catch (thrown) {
      if (!(thrown instanceof SecretMissingError)) throw thrown;
    }
  }
}
