/**
 * Records: finds the stored records and journal lines that can't be read.
 * @module
 */
import { STORED_KINDS } from "../../actors/features.ts";
import { decodeLine, stepStream } from "../../actors/job/attempt/step_journal.ts";
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import { SCHEDULE_KIND } from "../../actors/schedule/codec.ts";
import { decodeEntry, LEDGER_STREAM } from "../../actors/schedule/ledger.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";
import { faultOf, ifReadable } from "../../runtime/unreadable.ts";
import { everyActor } from "./every_actor.ts";
import { error, type Finding, type Findings, ok, warning } from "../../runtime/finding.ts";

/** Findings for one kind; further ones are only counted. */
const SHOWN_MAX = 20;

type Reader = Pick<Store, "find" | "tallies" | "journal">;

/** Reads the whole store. */
export async function* checkRecords(store: Reader): Findings {
  let [all, allFound] = [0, 0];
  for (const kind of Object.keys(STORED_KINDS)) {
    let found = 0;
    for await (const snapshot of everyActor(store, kind)) {
      all++;
      const finding = checkRecord(snapshot) ?? await checkJournal(store, snapshot);
      if (finding !== null && ++found <= SHOWN_MAX) yield finding;
    }
    if (found > SHOWN_MAX) yield error("records", `${found - SHOWN_MAX} more of the kind ${kind}`);
    allFound += found;
  }
  if (allFound === 0) yield ok("records", `all ${all} can be read`);
}

function checkRecord(snapshot: Snapshot): Finding | null {
  const fault = faultOf(STORED_KINDS, snapshot);
  if (fault === null) return null;
  const problem = fault.message.slice(`${fault.op}: `.length);
  return STORED_KINDS[snapshot.kind]?.disposable
    ? warning("records", `${problem}; the node will delete and recreate it when needed`)
    : error("records", `${problem}; replace it, or run: orrery delete-unreadable ${snapshot.id}`);
}

/** The journals that are decoded: a schedule's record of its occurrences, and the steps of a job that may run again. */
async function checkJournal(store: Reader, snapshot: Snapshot): Promise<Finding | null> {
  const { id, kind } = snapshot;
  const unreadableIn = async (stream: string, decode: (text: string) => unknown) =>
    (await store.journal({ id, stream, after: 0, limit: JOURNAL_LINES_MAX }))
      .filter(({ text }) => ifReadable(() => decode(text)) === undefined).map(({ n }) => n).join(
        ", ",
      );
  if (kind === SCHEDULE_KIND) {
    const lines = await unreadableIn(LEDGER_STREAM, decodeEntry);
    if (lines === "") return null;
    return warning(
      "records",
      `these occurrences of ${id} can't be read, and are left out: ${lines}`,
    );
  }
  if (kind !== JOB_KIND) return null;
  const { startedAtMs, state, run } = decodeJob(snapshot);
  if (startedAtMs === null || state === "completed") return null;
  const lines = await unreadableIn(stepStream(run), decodeLine);
  if (lines === "") return null;
  const advice = "so its next attempt fails; retry it from the start, or purge it";
  return error("records", `these steps of the job ${id} can't be read: ${lines}, ${advice}`);
}
