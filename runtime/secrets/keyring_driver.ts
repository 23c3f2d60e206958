/**
 * Keyring: encrypts the secrets of stored alert channels and webhooks with the keys that the configuration names.
 *
 * The first key encrypts, and all of them decrypt, so keys can be rotated. They are read for each use, like other
 * secrets. An encrypted text is `encrypted:KEY-ID:DATA`: AES-256-GCM with a random nonce, bound to its owner's name so
 * that it can't be copied to another channel or webhook.
 * @module
 */
import { builtinModule } from "../builtin_module_driver.ts";
import { readCredential } from "../files/credentials_driver.ts";
import { keyIdOf, SEALED_PREFIX } from "./sealed_text.ts";
import { SECRET_STORE, SecretMissingError } from "./secrets_driver.ts";
import type { SecretSource } from "./source.ts";

const KEY_CHARS_MIN = 32;
const KEY_BYTES = 32;
const KEY_ID_BYTES = 4;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const FIELD = "security.encryption";

interface Key {
  readonly id: string;
  readonly bytes: Uint8Array;
}

/** Its methods throw `SecretMissingError`, which says what is wrong with the keys and holds none. */
export class Keyring {
  #read = { text: "", keys: [] as readonly Key[] };

  /** `source` null: the configuration names no key. */
  constructor(
    private readonly source: SecretSource | null,
    private readonly env = SECRET_STORE.env,
  ) {}

  /** The ids of the keys, the one that encrypts first. An id reveals nothing of its key. */
  ids(): readonly string[] {
    return this.#keys().map(({ id }) => id);
  }

  seal(text: string, owner: string): string {
    const { createCipheriv, randomBytes } = builtinModule("node:crypto");
    const { Buffer } = builtinModule("node:buffer");
    const [{ id, bytes }] = this.#keys() as [Key];
    const nonce = randomBytes(NONCE_BYTES);
    const cipher = createCipheriv("aes-256-gcm", bytes, nonce).setAAD(Buffer.from(owner));
    // As JSON, because UTF-8 has no lone surrogates.
    const parts = [nonce, cipher.update(JSON.stringify(text)), cipher.final(), cipher.getAuthTag()];
    return `${SEALED_PREFIX}${id}:${Buffer.concat(parts).toString("base64url")}`;
  }

  open(sealed: string, owner: string): string {
    const { createDecipheriv } = builtinModule("node:crypto");
    const { Buffer } = builtinModule("node:buffer");
    const id = keyIdOf(sealed);
    const key = this.#keys().find((one) => one.id === id);
    if (key === undefined) {
      throw new SecretMissingError(
        `the secrets of ${owner} are encrypted with the key ${id}, which is not in ${FIELD}: ` +
          "add that key, or set the address and the secret again",
      );
    }
    try {
      const data = Buffer.from(sealed.slice(sealed.lastIndexOf(":") + 1), "base64url");
      const nonce = data.subarray(0, NONCE_BYTES);
      const cipher = createDecipheriv("aes-256-gcm", key.bytes, nonce, {
        authTagLength: TAG_BYTES,
      });
      cipher.setAAD(Buffer.from(owner));
      cipher.setAuthTag(data.subarray(-TAG_BYTES));
      const parts = [cipher.update(data.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()];
      return JSON.parse(Buffer.concat(parts).toString());
    } catch {
      throw new SecretMissingError(`the encrypted secrets of ${owner} are damaged: set them again`);
    }
  }

  #keys(): readonly Key[] {
    if (this.source === null) return [];
    const text = this.#text(this.source);
    if (text !== this.#read.text) this.#read = { text, keys: text.split(/\s+/).map(derivedKey) };
    return this.#read.keys;
  }

  #text(source: SecretSource): string {
    try {
      if (source.kind === "file") return readCredential(source.path);
      const text = this.env(source.name)?.trim();
      if (text) return text;
      throw new Error(`the variable ${source.name} is not set`);
    } catch (error) {
      throw new SecretMissingError(`${FIELD}: ${(error as Error).message}`);
    }
  }
}

function derivedKey(text: string): Key {
  if (text.length < KEY_CHARS_MIN) {
    const advice = "make one with: openssl rand -base64 32";
    throw new SecretMissingError(
      `${FIELD}: a key has fewer than ${KEY_CHARS_MIN} characters; ${advice}`,
    );
  }
  const { hkdfSync } = builtinModule("node:crypto");
  const { Buffer } = builtinModule("node:buffer");
  const all = Buffer.from(
    hkdfSync("sha256", text, "", "orrery stored secrets", KEY_BYTES + KEY_ID_BYTES),
  );
  return { bytes: all.subarray(0, KEY_BYTES), id: all.subarray(KEY_BYTES).toString("hex") };
}
