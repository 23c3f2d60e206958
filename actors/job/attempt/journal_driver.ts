/**
 * JournalDriver: reads a whole journal of a job, without having all of it in memory.
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import type { JournalLine } from "../../../runtime/store/port.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";

/** How much of a journal is in memory at once. */
const READ_BYTES = 1024 * 1024;

/** The lines after the first `after` ones. Rejects with `Fault`. */
export async function* readJournal(
  system: Pick<ActorSystem, "journal">,
  { id, stream, after = 0 }: { id: ActorId; stream: string; after?: number },
): AsyncGenerator<JournalLine> {
  const query = { id, stream, limit: JOURNAL_LINES_MAX, bytesMax: READ_BYTES };
  for (;;) {
    const lines = await system.journal({ ...query, after });
    if (lines.length === 0) return;
    after = lines.at(-1)!.n;
    yield* lines;
  }
}
