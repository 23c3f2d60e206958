/**
 * StoreKind: what the rest of the program may know about a kind of store without loading its driver.
 * @module
 */

/** Files with passwords and certificates, as the section `store` of the configuration names them. */
export interface CredentialFiles {
  readonly passwordFile?: string | null;
  readonly sentinelPasswordFile?: string | null;
  readonly tls?: TlsFiles | null;
}

/** The field `store.tls`. */
export type TlsFiles = Readonly<
  Record<"caFile" | "certFile" | "keyFile" | "serverName", string | null>
>;

/**
 * When a write is acknowledged. `local`: when the server has committed it. `auto`: with Sentinels or a Redis Cluster,
 * when the replicas that could be promoted have it, too; otherwise as `local`. `replicated`: never without a replica.
 */
export type Durability = "auto" | "local" | "replicated";

/** The section `store` of the configuration. */
export interface StoreSettings extends CredentialFiles {
  readonly url: string;
  readonly durability: Durability;
  readonly groups: number;
  readonly acceptDataLoss?: boolean;
}

/** A setting that the store would ignore, or that contradicts its URL. */
export interface SettingProblem {
  readonly setting: keyof StoreSettings;
  readonly message: string;
}

/** Each driver describes itself in its `kind.ts`, which imports no package. */
export interface StoreKind {
  /** Its name in messages. */
  readonly title: string;
  /** Matches its URLs, from `^` to `$`, without flags. The driver checks the details when it connects. */
  readonly pattern: RegExp;
  /** The forms of its URLs, for messages; the usual one first. */
  readonly forms: readonly string[];
  /** Several nodes can use it at once. */
  readonly shared: boolean;
  /** Commits cost less when their new jobs share a shard (id_runs.ts). */
  readonly prefersIdRuns: boolean;
  /** How to back it up, as in "for Redis use …". */
  readonly backupAdvice: string;
  /** The optional settings that it takes. Others are refused. */
  readonly settings: readonly OptionalSetting[];
  /** Problems with the settings that it takes. */
  settingProblems?(settings: StoreSettings): Iterable<SettingProblem>;
}

/** A setting that not every store takes. */
export type OptionalSetting = Exclude<keyof StoreSettings, "url">;
