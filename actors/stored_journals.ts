/**
 * Stored journals: the journals that a record may have. Stores don't list them, so a copy of a store asks here.
 * @module
 */
import type { Snapshot } from "../runtime/snapshot.ts";
import { ifReadable } from "../runtime/unreadable.ts";
import { decodeJob, JOB_KIND } from "./job/codec.ts";
import { journalsOfRun } from "./job/continuing.ts";
import { LOG_STREAM } from "./job/state.ts";
import { fanOutJournalsOf } from "./job/waits/state.ts";
import { SCHEDULE_KIND } from "./schedule/codec.ts";
import { LEDGER_STREAM } from "./schedule/ledger.ts";

/** The names of the journals that `snapshot` may have. Nothing reads those of a job's earlier runs. */
export function journalsOf(snapshot: Snapshot): readonly string[] {
  if (snapshot.kind === SCHEDULE_KIND) return [LEDGER_STREAM];
  // Whatever writes a line for a job has changed the job before, or does so in the same commit.
  if (snapshot.kind !== JOB_KIND || snapshot.version === 1) return [];
  const { run, waits } = ifReadable(() => decodeJob(snapshot)) ?? {};
  return [LOG_STREAM, ...journalsOfRun(run), ...waits === undefined ? [] : fanOutJournalsOf(waits)];
}
