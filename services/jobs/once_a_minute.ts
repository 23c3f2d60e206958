/**
 * OnceAMinute: bounds a warning about jobs to one a minute for each queue or handler.
 * @module
 */
const AGAIN_MS = 60_000;

/** The result tells whether it is the turn of `subject`, and if so takes it. */
export function onceAMinute(): (subject: string, nowMs: number) => boolean {
  /** When each was last warned of, the oldest first. */
  const warnedAtMs = new Map<string, number>();
  return (subject, nowMs) => {
    for (const [name, atMs] of warnedAtMs) {
      if (Math.abs(nowMs - atMs) < AGAIN_MS) break;
      warnedAtMs.delete(name);
    }
    if (warnedAtMs.has(subject)) return false;
    warnedAtMs.set(subject, nowMs);
    return true;
  };
}
