/**
 * Source: the places of secrets, and the restrictions for those that jobs name.
 * @module
 */

/** The place of a secret: a file, or an environment variable. Never the configuration's text. */
export type SecretSource =
  | { readonly kind: "file"; readonly path: string }
  | { readonly kind: "env"; readonly name: string };

/** A secret that jobs may name. */
export interface NamedSecret {
  readonly source: SecretSource;
  /** The namespaces whose jobs may use it; null: all. */
  readonly namespaces: readonly string[] | null;
  /** Origins to which `http` jobs may send it, as in `https://api.example.com`. */
  readonly hosts: readonly string[];
  /** Programs to which `command` jobs may pass it, as in `argv[0]`. */
  readonly commands: readonly string[];
}

/**
 * Replaces a secret's text in a payload: an object, where earlier versions only accepted texts. So no older payload is
 * taken for one, and a text needs no escape: `${…}` in it is sent unchanged.
 */
export interface SecretRef {
  readonly secret: string;
  /** Precedes it, as in `Bearer `. */
  readonly prefix: string;
  /** It is this user's password, to be sent in HTTP's Basic authentication; null: it is not. */
  readonly user: string | null;
}

/** An address: many are secrets themselves. */
export type AddressSource =
  | { readonly kind: "plain"; readonly url: string }
  /** It is stored encrypted, and can't be decrypted. */
  | { readonly kind: "locked"; readonly problem: string }
  | SecretSource;

/** The place of a secret; channels that were set through the API have the secret itself. */
export type ChannelSecret = SecretSource | { readonly kind: "given"; readonly text: string };
