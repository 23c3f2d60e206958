/**
 * KeyFile: the file format of a CURVE key pair, and the generation of a new one.
 *
 * CURVE's keys are X25519 keys, which the platform can generate: so the command line creates key files without libzmq.
 *
 * The file: lines of `name = key`, each key 40 characters of Z85; `#` begins a comment.
 *
 *     secret = …       this side's secret key
 *     server = …       only for those in `allowed`: the cluster's public key
 *     next = …         while the cluster's key is being changed: the secret key that it will have,
 *     previous = …     or the one that it had
 *
 * Of lines with the same name, the last counts.
 * @module
 */
import { Fault } from "../../fault.ts";
import { LINE_END, TextError, textOf, trimmed } from "../../files/text.ts";
import { decodeZ85, encodeZ85 } from "./z85.ts";

export const KEY_CHARS = 40;
const LINE = /^(secret|server|next|previous)\s*=\s*(\S+)$/;
/** What precedes an X25519 secret key in PKCS #8 (RFC 8410). */
const PKCS8_PREFIX = "302e020100300506032b656e04220420";

/** The lines of a file. It has at most one of `next` and `previous`. */
export interface KeyFile {
  readonly secret: string;
  readonly server?: string;
  readonly next?: string;
  readonly previous?: string;
}

/** A pair, each key 40 characters of Z85. */
export interface KeyPair {
  readonly publicKey: string;
  readonly secretKey: string;
}

/** Generates a pair. */
export async function newKeyPair(): Promise<KeyPair> {
  const pair = await crypto.subtle.generateKey("X25519", true, ["deriveBits"]) as CryptoKeyPair;
  const [open, secret] = await Promise.all([
    crypto.subtle.exportKey("raw", pair.publicKey),
    crypto.subtle.exportKey("jwk", pair.privateKey),
  ]);
  return {
    publicKey: encodeZ85(new Uint8Array(open)),
    secretKey: encodeZ85(Uint8Array.fromBase64(secret.d ?? "", { alphabet: "base64url" })),
  };
}

/** The pair that a secret key belongs to. */
export async function keyPairOf(secretKey: string): Promise<KeyPair> {
  const bytes = new Uint8Array([
    ...Uint8Array.fromHex(PKCS8_PREFIX),
    ...decodeZ85(secretKey) ?? [],
  ]);
  const key = await crypto.subtle.importKey("pkcs8", bytes, "X25519", true, ["deriveBits"]);
  const { x = "" } = await crypto.subtle.exportKey("jwk", key);
  return { secretKey, publicKey: encodeZ85(Uint8Array.fromBase64(x, { alphabet: "base64url" })) };
}

/** The text of a cluster's key file; its public key is in a comment. */
export function keyFileText(
  { publicKey, secretKey }: KeyPair,
  { next, previous }: Pick<KeyFile, "next" | "previous"> = {},
): string {
  return [
    "# The key of an Orrery cluster. Anyone who can read this file can join the cluster: use " +
    "mode 600.",
    `# public = ${publicKey}`,
    `secret = ${secretKey}`,
    ...next ? [`next = ${next}`] : [],
    ...previous ? [`previous = ${previous}`] : [],
    "",
  ].join("\n");
}

/** True when `text` is a key: 40 characters of Z85. */
export function isKey(text: string): boolean {
  return text.length === KEY_CHARS && decodeZ85(text) !== undefined;
}

/** Throws a Fault `mismatch` that names the problem and never a key. `path` is for the message. */
export function parseKeyFile(text: string, path: string): KeyFile {
  const found: Record<string, string> = {};
  for (const [index, line] of text.split(LINE_END).entries()) {
    if (/^\s*(#.*)?$/.test(line.trimEnd())) continue;
    const [, name = "secret", key = ""] = LINE.exec(trimmed(line)) ?? [];
    if (!isKey(key)) {
      throw wrongKeys(`${path}:${index + 1} isn't \`${name} = KEY\` (40 characters of Z85)`);
    }
    found[name] = key;
  }
  const { secret, next, previous } = found;
  if (secret === undefined) throw wrongKeys(`${path} has no line \`secret = KEY\``);
  if (next && previous) {
    throw wrongKeys(
      `${path} has three keys: remove \`next\` until \`previous\` is gone from all nodes`,
    );
  }
  return { ...found, secret };
}

/** The text of the file at `path`; throws like {@link parseKeyFile} when it can't be read. */
export async function readKeyFile(path: string): Promise<string> {
  try {
    return textOf(await Deno.readFile(path));
  } catch (cause) {
    if (cause instanceof TextError) throw wrongKeys(`${path} ${cause.message}`, cause);
    throw wrongKeys(`${path} can't be read: make one with \`orrery keygen\``, cause);
  }
}

export function wrongKeys(message: string, cause?: unknown): Fault {
  return new Fault("transport.keys", "mismatch", { message, cause });
}
