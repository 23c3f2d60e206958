/**
 * ExposedPasswords: finds the email channels that would log in without TLS.
 * @module
 */
import { Secrets, type SecretStore } from "../../../runtime/secrets/secrets_driver.ts";
import type { AlertChannel } from "../channel.ts";

export const EXPOSED_PASSWORD =
  "the mail password is sent unencrypted if the server offers no STARTTLS, because " +
  "the channel's requireTls is false";

/** Their names. A channel whose address can't be read sends nothing. */
export async function channelsExposingPasswords(
  channels: Readonly<Record<string, AlertChannel>>,
  store: SecretStore,
): Promise<string[]> {
  const names = [];
  for (const [name, channel] of Object.entries(channels)) {
    if (channel.type !== "email" || channel.requireTls || channel.password === null) continue;
    const url = await new Secrets(store).address(channel.url).catch(() => null);
    if (url?.username && url.protocol !== "smtps:") names.push(name);
  }
  return names;
}
