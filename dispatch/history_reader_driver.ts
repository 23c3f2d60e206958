/**
 * HistoryReader: reads the journals of attempts that are about to run, piece by piece.
 *
 * Intuition: a history's size is known only when it has been read, so its reader is asked after each piece whether to
 * go on. Most histories end within the first piece.
 *
 * Invariants: dispatch.HR1. At most {@link READS_MAX} first pieces and one later piece are on their way. dispatch.HR2.
 * Large histories are read one after the other, so that the first is complete soon; no small one waits for them.
 * @module
 */
import { actorId } from "../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../runtime/limits.ts";
import type { JournalLine } from "../runtime/store/port.ts";
import type { ActorSystem } from "../runtime/system/actor_system.ts";
import { Turns } from "../runtime/turns_driver.ts";
import type { AttemptOrder } from "../actors/job/attempt/attempt.ts";
import { stepStream } from "../actors/job/attempt/step_journal.ts";

/** A piece ends with the line that reaches this size, bytes. */
const PIECE_BYTES = { first: 256 * 1024, later: 1024 * 1024 } as const;
/** A piece with fewer characters than this part of its bytes is the last one, however the store encodes them. */
const SURELY_SHORT = 1 / 8;
const READS_MAX = 64;

/** Who a history is read for. */
export interface HistoryReceiver {
  /** False: nothing more is read. */
  isWanted(): boolean;
  /** Takes the next lines; `chars` is the size of all so far. */
  add(lines: readonly JournalLine[], chars: number): void;
}

/** One per dispatcher. */
export class HistoryReader {
  readonly #first = new Turns(READS_MAX);
  readonly #later = new Turns(1);

  constructor(private readonly system: Pick<ActorSystem, "journal">) {}

  /** Resolves when all is read, or no more is wanted. Rejects as the store does. */
  async read(
    { key, run }: Pick<AttemptOrder, "key" | "run">,
    receiver: HistoryReceiver,
  ): Promise<void> {
    const query = { id: actorId(key.jobId), stream: stepStream(run), limit: JOURNAL_LINES_MAX };
    let [after, chars] = [0, 0];
    /** Resolves with the piece's characters. */
    const readPiece = async (bytesMax: number): Promise<number> => {
      if (!receiver.isWanted()) return 0;
      const lines = await this.system.journal({ ...query, after, bytesMax });
      const added = lines.reduce((sum, { text }) => sum + text.length, 0);
      after = lines.at(-1)?.n ?? after;
      if (receiver.isWanted()) receiver.add(lines, chars += added);
      return added;
    };
    const mayGoOn = async (bytesMax: number) =>
      await readPiece(bytesMax) >= bytesMax * SURELY_SHORT;
    const { first, later } = PIECE_BYTES;
    // The second read shows that a history of middling size has ended.
    if (!await this.#first.during(async () => await mayGoOn(first) && await mayGoOn(first))) return;
    await this.#later.during(async () => {
      while (await mayGoOn(later));
    });
  }
}
