/**
 * What a store is opened, or examined, with.
 * @module
 */
import type { Clock } from "../clock.ts";
import type { CredentialFiles, Durability, StoreSettings } from "./kind.ts";
import type { StoreParameters } from "./port.ts";

export interface OpenStoreOptions {
  /** The clock of the `memory:` store; the others have their own. */
  readonly clock: Pick<Clock, "wallMs">;
  /** `full` (default): acknowledged writes survive a power failure; `normal`: only the end of the process. */
  readonly synchronous?: "full" | "normal";
  /** Default `auto`. */
  readonly durability?: Durability;
  /** Passwords and certificates for the server. */
  readonly credentials?: CredentialFiles;
  /** Storage groups of a Redis. Default 1. */
  readonly groups?: number;
  /** A server is used even if it says that it can lose jobs (data_loss.ts). */
  readonly acceptDataLoss?: boolean;
  /** Called with problems that don't keep the store from working. */
  readonly warn?: (message: string) => void;
  /** The store exists and is only read, so its schema stays that of the version which uses it. */
  readonly onlyReads?: boolean;
  /** Largest size of a SQLite file in pages of 4 KiB; at the bound writes fail as `full`. */
  readonly pagesMax?: number;
  /** How long a call to MongoDB may take, ms. Nodes keep the default, on which the handover of shards relies. */
  readonly callMs?: number | undefined;
}

/** What a driver's `open` gets. It has no settings that the driver's kind refuses. */
export interface OpenRequest extends OpenStoreOptions, StoreParameters {
  readonly url: string;
  readonly durability: Durability;
  readonly credentials: CredentialFiles;
  readonly groups: number;
  readonly warn: (message: string) => void;
}

/** What a driver's `examine` gets. */
export interface ExamineRequest extends StoreParameters {
  readonly store: StoreSettings;
  readonly wallMs: () => number;
  /** The node of this configuration is running, so an embedded store is rightly in use. */
  readonly isNodeRunning?: boolean;
}
