/**
 * Refused: why a service does not do what it is asked for, whoever asks.
 *
 * Not here: what it is in HTTP (gateway/http/refusals.ts).
 * @module
 */
import type { VersionRefusal } from "./versions/version_gate.ts";

/** Why a request is refused. */
export type RefusalReason =
  /** Whoever asks may not. */
  | "not-permitted"
  /** As many jobs wait as may. */
  | "too-many-waiting"
  /** The namespace has no storage left. */
  | "storage-full"
  /** A node of the cluster is too old for a feature that the request uses. */
  | "older-nodes"
  /** A worker uses an id or a poll number that is taken. */
  | "worker-conflict"
  /** The key that secrets are encrypted with can't be read. */
  | "no-key"
  /** This node takes no part in its cluster: another one may do it. */
  | "excluded"
  /** It takes no messages now: nothing happened. */
  | "busy";

/** Thrown by services; `message` is for people. */
export class Refused extends Error {
  override readonly name = "Refused";

  constructor(
    readonly reason: RefusalReason,
    message: string,
    /** When it may be worth to try again, s; absent: nobody knows. */
    readonly retryAfterS?: number,
  ) {
    super(message);
  }
}

/** A request needs `version` on every node, and a node is older or hasn't told its version yet. */
export class VersionRefused extends Refused {
  readonly version: string;

  constructor({ kind, message, version }: VersionRefusal) {
    super(kind === "older" ? "older-nodes" : "busy", message);
    this.version = version;
  }
}
