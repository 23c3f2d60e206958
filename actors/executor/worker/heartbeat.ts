/**
 * Heartbeat: shows the host that a worker's event loop turns, and how much memory it has, while it runs attempts.
 * @module
 */
import { BEAT_EVERY_MS, type ClaimTable } from "../pool/claims.ts";

const MIB = 1024 * 1024;

/**
 * Must be called before any handler is loaded. The returned function starts the beats, which go on while `isBusy`: an
 * idle worker does not wake up for them.
 */
export function heartbeat(table: ClaimTable, isBusy: () => boolean): () => void {
  const { setTimeout } = globalThis;
  const { memoryUsage } = Deno;
  const { round } = Math;
  const { now } = Date;
  let beating = false;
  const beat = () => {
    beating = isBusy();
    if (!beating) return;
    setTimeout(beat, BEAT_EVERY_MS);
    table.beat();
    const { heapUsed, external } = memoryUsage();
    table.sampleHeap(round((heapUsed + external) / MIB));
  };
  return () => {
    if (beating) return;
    beating = true;
    // Independent of the attempt's start, so that the memory of short attempts is sampled, too.
    setTimeout(beat, BEAT_EVERY_MS - now() % BEAT_EVERY_MS);
  };
}
