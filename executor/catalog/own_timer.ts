/**
 * OwnTimer: a timer that leaves out the time in which the machine ran other processes instead of this one.
 *
 * Intuition: on a busy machine a program that needs a second of CPU time may take half a minute without being stuck. It
 * is stuck if it has used its time, or is idle because it waits for something that never happens.
 * @module
 */

/** How often the time is counted, ms. */
const COUNT_EVERY_MS = 200;
/** This much counts in any case, ms: most timers are cancelled by then, and loading `process` takes 20 ms. */
const UNMEASURED_MS = 500;
/** A process that used a smaller share of a span was idle: one that waits for a CPU gets more on any machine. */
const IDLE_PART = 0.005;

/** The part of `spanMs` that counts for a process that used `usedMs` of CPU time in it. */
export function ownMs(spanMs: number, usedMs: number): number {
  return usedMs < spanMs * IDLE_PART ? spanMs : Math.min(spanMs, usedMs);
}

/** Calls `fire` once, after `delayMs` that this process used or was idle. Returns a function that cancels it. */
export function afterOwn(delayMs: number, fire: () => void): () => void {
  const restMs = delayMs - UNMEASURED_MS;
  const timer = setTimeout(() => {
    if (restMs > 0) cancel = afterMeasured(restMs, fire);
    else fire();
  }, Math.min(UNMEASURED_MS, delayMs));
  let cancel = () => clearTimeout(timer);
  return () => cancel();
}

function afterMeasured(delayMs: number, fire: () => void): () => void {
  const usedMs = () => {
    const { user, system } = globalThis.process.cpuUsage();
    return (user + system) / 1_000;
  };
  let leftMs = delayMs;
  let last = { atMs: performance.now(), usedMs: usedMs() };
  const timer = setInterval(() => {
    const now = { atMs: performance.now(), usedMs: usedMs() };
    leftMs -= ownMs(now.atMs - last.atMs, now.usedMs - last.usedMs);
    last = now;
    if (leftMs > 0) return;
    clearInterval(timer);
    fire();
  }, Math.min(COUNT_EVERY_MS, delayMs));
  return () => clearInterval(timer);
}
