/**
 * Sealed: the stored form of alert channels and webhooks whose address and secret are encrypted.
 *
 * An encrypted address is no address that anything is sent to, also for a version that knows nothing of encryption.
 * @module
 */
import { keyIdOf } from "../runtime/secrets/sealed_text.ts";
import type { StoredChannel } from "./alert/settings/stored_channel.ts";
import type { WebhookTerms } from "./webhook/messages.ts";

/** Encrypts or decrypts a text of `owner`. */
export type Convert = (text: string, owner: string) => string;

/** The address and the secret of a channel are encrypted together, or not at all. */
export function sealChannel(channel: StoredChannel, seal: Convert): StoredChannel {
  const { name, url, secret } = channel;
  const owner = `the channel ${name}`;
  return {
    ...channel,
    url: seal(url, owner),
    secret: secret === null ? null : seal(secret, owner),
  };
}

export function openChannel(channel: StoredChannel, open: Convert): StoredChannel {
  return keyIdOf(channel.url) === null ? channel : sealChannel(channel, open);
}

type Secrets = Pick<WebhookTerms, "url" | "secret">;

/** A secret in a file or a variable is not stored, and stays as it is. */
export function sealWebhook<Spec extends Secrets>(name: string, spec: Spec, seal: Convert): Spec {
  const owner = `the webhook ${name}`;
  const { url, secret } = spec;
  const sealed = secret?.kind === "text"
    ? { kind: "sealed", text: seal(secret.text, owner) }
    : secret;
  return { ...spec, url: seal(url, owner), secret: sealed };
}

export function openWebhook<Spec extends Secrets>(name: string, spec: Spec, open: Convert): Spec {
  const owner = `the webhook ${name}`;
  const { url, secret } = spec;
  return {
    ...spec,
    url: keyIdOf(url) === null ? url : open(url, owner),
    secret: secret?.kind === "sealed" ? { kind: "text", text: open(secret.text, owner) } : secret,
  };
}

/** For each stored secret of a webhook, the id of its key; null for one that is not encrypted. */
export function keyIdsOfWebhook({ url, secret }: Secrets): (string | null)[] {
  if (secret?.kind === "sealed") return [keyIdOf(url), keyIdOf(secret.text)];
  return secret?.kind === "text" ? [keyIdOf(url), null] : [keyIdOf(url)];
}
