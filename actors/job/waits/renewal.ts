/**
 * Renewal: a sleep or time-out that ran beside the work which a rerun repeats gets its whole time again.
 *
 * Intuition: it may be that work's deadline, and with its old time it would win at once. Or the handler needs both, and
 * must not sleep twice. A history doesn't tell which. So the wait gets its old time back as soon as the job has nothing
 * else to wait for. Likewise, a signal that came after its wait had lost the race is held back until then.
 * Not here: which waits are renewed (services/jobs/rerun/timers.ts).
 * @module
 */
import { waitId } from "../attempt/waits.ts";
import type { WaitsChange } from "./change.ts";
import { awaitedOf, type OpenWait } from "./state.ts";

/** The handler awaits it. Its time begins only now, however long the rerun was queued. */
export function withRenewalBegun(wait: OpenWait, nowMs: number): OpenWait {
  if (!wait.renewal?.isPending) return wait;
  const { isPending: _, ...renewal } = wait.renewal;
  return { ...wait, renewal, untilMs: nowMs + renewal.spanMs };
}

/** The job is being suspended. Only the first wait gets its old time: a later one may be the deadline of what follows. */
export function endRenewal(change: WaitsChange): void {
  const { fromStep } = change.waits;
  if (fromStep === undefined || change.hasNews) return;
  const isOld = (wait: OpenWait) => wait.renewal || fromStep.awaited?.includes(waitId(wait));
  // Another signal may never come without the one that is held back.
  const mayBeStuck = ({ kind, untilMs, lateUpToMs }: OpenWait) =>
    kind === "signal" && (untilMs === undefined || lateUpToMs !== undefined);
  if (awaitedOf(change.waits).every((wait) => isOld(wait) || mayBeStuck(wait))) {
    releaseLateSignals(change);
  }
  const awaited = awaitedOf(change.waits);
  if (change.hasNews || !awaited.every(isOld)) return;
  const [first] = awaited.filter(({ renewal }) => renewal?.dueMs !== undefined)
    .sort((one, other) => one.renewal!.dueMs! - other.renewal!.dueMs!);
  if (first === undefined) return;
  change.replace(first, { ...first, untilMs: first.renewal!.dueMs });
  change.settle(true);
}

function releaseLateSignals(change: WaitsChange): void {
  const held = awaitedOf(change.waits).filter(({ lateUpToMs }) => lateUpToMs !== undefined);
  for (const wait of held) change.replace(wait, { ...wait, lateUpToMs: undefined });
  if (held.length > 0) change.settle(true);
}
