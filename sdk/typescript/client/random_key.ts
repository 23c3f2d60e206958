/**
 * RandomKey: names that nobody else chooses.
 * @module
 */
import { newJobId } from "./job_ids.ts";

/** 128 random bits as text. `crypto.randomUUID` is missing where a browser's page came without TLS. */
export function newKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** For a signal whose sender has given no key. A handler that is being replayed hears of it (handler/replay/resent_signals.ts). */
export function keyForSignal(): string {
  (globalThis as ReplayHolder)[Symbol.for("orrery.replay")]?.getStore()?.();
  return `orrery-signal-${newJobId()}`; // By this beginning, the node deletes its receipt with a purged job.
}

type ReplayHolder = Record<symbol, { getStore(): (() => void) | undefined } | undefined>;
