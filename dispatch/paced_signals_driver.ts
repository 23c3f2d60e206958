/**
 * PacedSignals: sends messages to workers' jobs with large payloads a few at a time, because each may have to be read
 * for its message (system.Y6). They leave in their order. Progress and news replace those that still wait.
 * @module
 */
import { Turns } from "../runtime/turns_driver.ts";
import type { SignalJob } from "./attempt_writer_driver.ts";

export const LARGE_SIGNALS_MAX = 16;

export function pacedSignals(signal: SignalJob): SignalJob {
  const turns = new Turns(LARGE_SIGNALS_MAX);
  const waiting = new Map<unknown, Parameters<SignalJob>>();
  return (...call) => {
    const [, sent] = call;
    const isReplaceable = sent.kind === "progress" || sent.kind === "news";
    const key = isReplaceable ? `${sent.kind} ${sent.token}` : call;
    const hasPlace = waiting.has(key);
    waiting.set(key, call);
    if (hasPlace) return;
    void turns.during(() => {
      const [id, message, settle] = waiting.get(key)!;
      waiting.delete(key);
      return new Promise<void>((done) =>
        signal(id, message, (settled) => {
          done();
          settle(settled);
        })
      );
    });
  };
}
