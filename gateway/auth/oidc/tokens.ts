/**
 * The tokens that an identity provider has issued.
 * @module
 */

/** What the provider is asked with later. */
export interface Tokens {
  readonly access: string;
  readonly accessUntilMs: number;
  readonly refresh: string | null;
  /** Tells it at a sign-out who leaves. */
  readonly id: string | null;
}
