/**
 * Kinds: the workflows that a release leaves waiting without `strict`, and what each must do before and after the
 * upgrade. handlers.js, worker.py and main.go have their code.
 * @module
 */

export interface LeftKind {
  /** Only TypeScript has it. */
  readonly isTypeScript?: true;
  /** The stores in tests/stored/ don't have it. */
  readonly isUnrecorded?: true;
  /** The name of the wait in which it is left; absent: `go`. */
  readonly waitsFor?: string;
  /** The requests below the job's path that let it go on; absent: the signal `go`. */
  readonly wakes?: readonly string[];
  /** Its effects on the release, and on this version. */
  readonly before: readonly string[];
  readonly after: readonly string[];
  /** Absent: `completed`. */
  readonly ends?: "failed";
  /** Its effects are those of jobs that run side by side. */
  readonly isUnordered?: true;
  /**
   * How docs/upgrades.md finishes it once it is held; absent: it isn't held. `accept`: by accepting the change.
   * `rewrite`: by changing its code, and then accepting what is left. `old-worker`: on a worker of the release.
   */
  readonly way?: "accept" | "rewrite" | "old-worker";
}

const SENDS = { before: ["send 0", "send 1"], after: ["send 2", "send 3"] } as const;
const UNSEEN_RACE = {
  isTypeScript: true,
  isUnrecorded: true,
  wakes: ["signal/vote", "signal/go"],
  before: ["remind"],
  after: ["count signal/vote"],
  way: "old-worker",
} as const;

export const LEFT_KINDS: Readonly<Record<string, LeftKind>> = {
  "sleeps": { waitsFor: "trial", wakes: ["run"], before: ["pay"], after: ["mail pay"] },
  "signal": { before: ["reserve", "pay"], after: ["ship signal/go"] },
  "signals-one-name": {
    wakes: ["signal/go", "signal/go"],
    before: ["send 0"],
    after: ["send 1", "send 2"],
  },
  "call": { waitsFor: "pack", wakes: [], before: ["quote"], after: ["pack", "ship quote,pack"] },
  "fan-out": { waitsFor: "left.act", wakes: [], before: ["list"], after: ["a", "b", "sum a,b"] },
  "backoff": {
    waitsFor: "pay (retry)",
    wakes: ["run"],
    before: ["reserve", "pay"],
    after: ["pay", "ship"],
  },
  "caught-error": { before: ["pay", "remind", "note"], after: ["close remind"] },
  "caught-error-by-class": {
    isTypeScript: true,
    before: ["pay", "remind"],
    after: ["close"],
    way: "rewrite",
  },
  "caught-error-by-class-same-steps": {
    isTypeScript: true,
    isUnrecorded: true,
    before: ["pay", "note"],
    after: ["close remind"],
    way: "rewrite",
  },
  "caught-error-of-child": { before: ["remind"], after: ["close"] },
  "race": {
    wakes: ["signal/vote", "signal/go"],
    before: ["remind"],
    after: ["count none,signal/vote"],
  },
  "race-in-function": UNSEEN_RACE,
  "race-in-all": UNSEEN_RACE,
  "race-won-in-function": UNSEEN_RACE,
  "undos": {
    before: ["flight", "hotel"],
    after: ["car", "undo car", "undo hotel", "undo flight"],
    ends: "failed",
  },
  "submit": { before: [], after: ["close", "mail"] },
  "submit-in-step": { before: [], after: ["close", "mail"] },
  "one-name": { ...SENDS, way: "accept" },
  "checkpoints-one-name": { ...SENDS, way: "rewrite" },
  "checkpoints-one-name-skipped-wait": { ...SENDS, way: "rewrite" },
  "checkpoints-first-round": {
    wakes: Array(4).fill("signal/go"),
    before: ["send 0"],
    after: ["send 1", "send 2", "send 3"],
    way: "rewrite",
  },
  "checkpoints-last-round": {
    before: ["send 0", "send 1", "send 2"],
    after: ["send 3"],
    way: "rewrite",
  },
  "checkpoints-names-by-item": { ...SENDS, way: "rewrite" },
  "checkpoints-submit": {
    waitsFor: "rest",
    wakes: ["run"],
    before: [],
    after: ["mail 0", "mail 1", "mail 2", "mail 3"],
    isUnordered: true,
    way: "rewrite",
  },
  "checkpoint-as-flag": { before: ["load", "charge"], after: ["ship"], way: "old-worker" },
};

export const RECORDED_KINDS: typeof LEFT_KINDS = Object.fromEntries(
  Object.entries(LEFT_KINDS).filter(([, kind]) => !kind.isUnrecorded),
);
