/**
 * Keys: which nodes and programs may connect, by CURVE keys.
 *
 * Intuition: a cluster has one key pair, in a file on each of its nodes. Both ends of a connection between nodes prove
 * that they have the secret key. Programs whose public keys are in `allowed` may connect as well, without being nodes:
 * they have a pair of their own and know the cluster's public key. All others are refused.
 *
 * While the key is being changed, a node has a second pair. It still listens with one, and connects to each node with
 * the pair that this one listens with. So a listener sees one key for all nodes, and their names stay pinned to it
 * (transport.K1).
 *
 * The file: `key_file.ts`.
 * @module
 */
import { createHash } from "node:crypto";
import {
  isKey,
  KEY_CHARS,
  type KeyPair,
  parseKeyFile,
  readKeyFile,
  wrongKeys,
} from "./key_file.ts";
import { openZmq } from "./library.ts";
import { cText } from "./socket.ts";

export { isKey };

/** The keys with which a connection is opened. */
export interface ClientKeys extends KeyPair {
  /** The public key that a node must prove when this one connects to it. */
  readonly serverKey: string;
}

/** The keys of one transport, each 40 characters of Z85. */
export interface CurveKeys extends ClientKeys {
  /** Further public keys that may connect, besides this node's own. */
  readonly allowed: ReadonlySet<string>;
  /** For nodes that listen with the cluster's next or previous key. */
  readonly second?: ClientKeys & { readonly isNext: boolean; readonly fingerprint: string };
}

/** The keys in a file's text; throws like {@link parseKeyFile}. */
export function parseKeys(text: string, path: string, allowed: readonly string[]): CurveKeys {
  const { secret, server, next, previous } = parseKeyFile(text, path);
  const wrong = allowed.findIndex((key) => !isKey(key));
  if (wrong >= 0) throw wrongKeys(`security.curve.allowed[${wrong}] isn't 40 characters of Z85`);
  const own = clientKeysOf(secret, server);
  const other = next ?? previous;
  const second = other === undefined ? undefined : clientKeysOf(other);
  return {
    ...own,
    allowed: new Set([own.publicKey, ...allowed]),
    ...second &&
      { second: { ...second, isNext: other === next, fingerprint: fingerprintOf(second) } },
  };
}

/** Reads the key file at `path`; throws like {@link parseKeys}, also when it can't be read. */
export async function readKeys(path: string, allowed: readonly string[]): Promise<CurveKeys> {
  return parseKeys(await readKeyFile(path), path, allowed);
}

/** How sessions name a key. */
export function fingerprintOf({ publicKey }: KeyPair): string {
  return createHash("sha256").update(publicKey).digest("hex").slice(0, 16);
}

function clientKeysOf(secretKey: string, serverKey?: string): ClientKeys {
  const publicKey = publicKeyOf(secretKey);
  return { secretKey, publicKey, serverKey: serverKey ?? publicKey };
}

function publicKeyOf(secretKey: string): string {
  const publicKey = new Uint8Array(KEY_CHARS + 1);
  if (openZmq().zmq_curve_public(publicKey, cText(secretKey)) !== 0) {
    throw wrongKeys("this libzmq was built without CURVE: use the one of the npm package");
  }
  return keyText(publicKey);
}

function keyText(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes.subarray(0, KEY_CHARS));
}
