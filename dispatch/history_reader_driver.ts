/**
 * HistoryReader: reads and decodes the journals of attempts that are about to run, as far as the cache lacks them.
 *
 * Intuition: a history's size is known only when it has been read, so its reader is asked after each piece whether to
 * go on. Most histories end within the first piece.
 *
 * Invariants: dispatch.HR1. At most {@link READS_MAX} first pieces and one later piece are on their way. dispatch.HR2.
 * Large histories are read one after the other, so that the first is complete soon; no small one waits for them.
 * dispatch.HR3. An attempt gets cached lines only if the job names their history, and if a read after the attempt's start
 * has found the last of them in its place. So a store that has lost writes is noticed too.
 * @module
 */
import { actorId } from "../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../runtime/limits.ts";
import type { JournalLine } from "../runtime/store/port.ts";
import type { ActorSystem } from "../runtime/system/actor_system.ts";
import { Turns } from "../runtime/turns_driver.ts";
import type { AttemptKey } from "../actors/job/attempt/attempt.ts";
import type { WaitSummary } from "../actors/job/attempt/waits.ts";
import { stepStream } from "../actors/job/attempt/step_journal.ts";
import { type DecodedLine, decodeLines } from "./history.ts";
import type { CachedHistory, HistoryCache } from "./history_cache_driver.ts";

/** A piece ends with the line that reaches this size, bytes. */
const PIECE_BYTES = { first: 256 * 1024, later: 1024 * 1024 } as const;
/** A piece with fewer characters than this part of its bytes is the last one, however the store encodes them. */
const SURELY_SHORT = 1 / 8;
const READS_MAX = 64;

/** The attempt whose history is read. */
export interface HistorySource {
  readonly key: Pick<AttemptKey, "jobId" | "token">;
  readonly run?: number | undefined;
  readonly waitSummary?: WaitSummary | undefined;
}

/** Who a history is read for. */
export interface HistoryReceiver {
  /** False: nothing more is read. */
  isWanted(): boolean;
  /** Takes the next lines; `chars` is the size of all so far. */
  add(lines: readonly DecodedLine[], chars: number): void;
  /** A line can't be decoded, so no more may be wanted. */
  unreadable(error: unknown): void;
}

/** How far a history has been read. */
interface Reading {
  readonly source: HistorySource;
  readonly receiver: HistoryReceiver;
  chars: number;
  last: DecodedLine | undefined;
}

/** One for a node's attempts, and one without a cache for its trial replays. */
export class HistoryReader {
  readonly #first = new Turns(READS_MAX);
  readonly #later = new Turns(1);

  constructor(
    private readonly system: Pick<ActorSystem, "journal">,
    private readonly cache?: HistoryCache,
  ) {}

  /** Resolves when all is read, or no more is wanted. Rejects as the store does. */
  async read(source: HistorySource, receiver: HistoryReceiver): Promise<void> {
    const reading: Reading = { source, receiver, chars: 0, last: undefined };
    const mayGoOn = async (bytesMax: number) =>
      await this.#readPiece(reading, bytesMax) >= bytesMax * SURELY_SHORT;
    const { first, later } = PIECE_BYTES;
    // The second read shows that a history of middling size has ended.
    if (await this.#first.during(async () => await mayGoOn(first) && await mayGoOn(first))) {
      await this.#later.during(async () => {
        while (await mayGoOn(later));
      });
    }
    const cached = this.#cachedUpTo(source, reading.last);
    if (cached !== undefined && receiver.isWanted()) {
      this.cache?.set(idOf(source), { ...cached, wholeFor: source.key.token });
    }
  }

  /**
   * All lines at once, for a caller that has room for them. `journal`: another node has read them for this attempt.
   * Rejects as the store does, or with a `corrupt` fault.
   */
  async readWhole(
    source: HistorySource,
    journal?: readonly JournalLine[],
  ): Promise<readonly DecodedLine[]> {
    const cached = this.cache?.get(idOf(source));
    if (cached?.wholeFor === source.key.token) return cached.lines;
    if (journal !== undefined) return decodeLines(journal);
    let lines: readonly DecodedLine[] = [];
    const receiver: HistoryReceiver = {
      isWanted: () => true,
      add: (piece) => lines = lines.concat(piece),
      unreadable(error) {
        throw error;
      },
    };
    await this.#readPiece({ source, receiver, chars: 0, last: undefined });
    return lines;
  }

  /** No attempt will ask for this history again. */
  forget(source: HistorySource): void {
    this.cache?.delete(idOf(source));
  }

  /** Resolves with the characters that the store has returned, or 0 if no more are wanted. */
  async #readPiece(reading: Reading, bytesMax?: number): Promise<number> {
    const { source, receiver } = reading;
    if (!receiver.isWanted()) return 0;
    // Only this line: the cache may have to let go of the others during the read.
    const overlap = reading.last ? undefined : this.cache?.get(idOf(source))?.lines.at(-1);
    const piece = await this.system.journal({
      id: actorId(source.key.jobId),
      stream: stepStream(source.run),
      after: overlap === undefined ? reading.last?.n ?? 0 : overlap.n - 1,
      limit: JOURNAL_LINES_MAX,
      ...bytesMax !== undefined && { bytesMax },
    });
    if (!receiver.isWanted()) return 0;
    if (overlap !== undefined) {
      const cached = this.#cachedUpTo(source, overlap);
      if (cached === undefined || !goesOnFrom(overlap, piece)) { // (dispatch.HR3)
        this.forget(source);
        return await this.#readPiece(reading, bytesMax);
      }
      reading.last = overlap;
      receiver.add(cached.lines, reading.chars = cached.chars);
    }
    this.#add(reading, overlap === undefined ? piece : piece.slice(1));
    return charsOf(piece);
  }

  /** Gives the next lines to the cache and the receiver. */
  #add(reading: Reading, piece: readonly JournalLine[]): void {
    const { source, receiver, last } = reading;
    if (piece.length === 0 || !receiver.isWanted()) return;
    let lines: readonly DecodedLine[];
    try {
      lines = decodeLines(piece);
    } catch (error) {
      return receiver.unreadable(error);
    }
    const before = last === undefined ? [] : this.#cachedUpTo(source, last)?.lines;
    const chars = reading.chars += charsOf(piece);
    reading.last = lines.at(-1);
    if (before) this.cache?.set(idOf(source), { lines: before.concat(lines), chars });
    receiver.add(lines, chars);
  }

  /** The cache's entry, if it ends with this very line. */
  #cachedUpTo(source: HistorySource, last: DecodedLine | undefined): CachedHistory | undefined {
    const cached = this.cache?.get(idOf(source));
    return cached?.lines.at(-1) === last ? cached : undefined;
  }
}

/** A history without an id is cached only for this attempt. */
function idOf({ key, run = 1, waitSummary }: HistorySource): string {
  return `${key.jobId} ${run} ${waitSummary?.historyId ?? key.token}`;
}

/** Tells whether `piece` begins with this line, in a journal that still has its first one. */
function goesOnFrom({ n, text }: JournalLine, piece: readonly JournalLine[]): boolean {
  return piece[0]?.n === n && piece[0].text === text && piece.at(-1)!.n <= JOURNAL_LINES_MAX;
}

function charsOf(lines: readonly JournalLine[]): number {
  return lines.reduce((sum, { text }) => sum + text.length, 0);
}
