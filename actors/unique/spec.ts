/**
 * What a submission says about the key that it shares with others. dedup_rule.ts decides by it.
 * @module
 */

/** A signal for the job of a unique key. */
export interface KeySignal {
  readonly name: string;
  /** JSON text. */
  readonly body: string;
  /** The same in all tries to send it, such as its Idempotency-Key; absent: each try counts. */
  readonly id?: string;
}

/** The key that a submission shares, and the rule for it. Keys of different modes are independent. */
export type DedupRule = ModeRule & {
  /** A job of another handler may stand for this one, or be replaced by it. */
  readonly shared?: true;
};

type ModeRule =
  | {
    readonly mode: "unique";
    readonly key: string;
    /** From the acceptance of the job that holds the key, ms; null: until that job has ended. */
    readonly windowMs: number | null;
    readonly onConflict: "reject" | "keep" | "replace" | "queue-one";
    /** Exceptions from `keep`, by the state of the job that holds the key. */
    readonly ifDelayed?: "replace";
    readonly ifRunning?: "queue-one";
    /** A job that has failed holds the key until the end of the window. */
    readonly ifFailed?: "keep";
    /** Each submission begins the window again. */
    readonly extend?: boolean;
    /** The key's job gets it, or else a new job. The other rules then don't apply. */
    readonly signal?: KeySignal;
  }
  | {
    readonly mode: "debounce";
    readonly key: string;
    readonly waitMs: number;
    /** From the first submission on, ms; null: no limit. */
    readonly maxWaitMs: number | null;
  }
  | { readonly mode: "throttle"; readonly key: string; readonly everyMs: number };

export type SignalRule = Extract<DedupRule, { mode: "unique" }> & { readonly signal: KeySignal };

export function hasSignal(rule: DedupRule | null | undefined): rule is SignalRule {
  return rule?.mode === "unique" && rule.signal !== undefined;
}
