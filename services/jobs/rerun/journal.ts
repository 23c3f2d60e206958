/**
 * Journal: reads a job's history for a rerun. The plan needs no results, so they are read only to be copied, in pages.
 * @module
 */
import { readJournal } from "../../../actors/job/attempt/journal_driver.ts";
import {
  decodeLine,
  encodeEndedWait,
  encodeStep,
  type HistoryLine,
  stepStream,
} from "../../../actors/job/attempt/step_journal.ts";
import type { JobState } from "../../../actors/job/state.ts";
import { inOrder } from "../../../dispatch/history.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import { utf8Bytes } from "../../../runtime/json/text.ts";
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import type { JournalLine } from "../../../runtime/store/port.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import { Obstacle } from "./obstacle.ts";

/** A page goes to the job in one message, and to the store in one commit. */
const PAGE_BYTES_MAX = 2.5 * 1024 * 1024;
const READ_BYTES = 1024 * 1024;

/** A line whose result may be left empty, with its number and its size in the journal. */
export type Outline = HistoryLine & { readonly n: number; readonly bytes: number };

/** Its methods reject with `Fault`, or with an {@link Obstacle}. */
export class Journal {
  readonly #source: { readonly id: ActorId; readonly stream: string };
  #piece: readonly JournalLine[] = [];

  constructor(
    private readonly system: Pick<ActorSystem, "journal">,
    { id, job }: { id: ActorId; job: JobState },
  ) {
    this.#source = { id, stream: stepStream(job.run) };
  }

  /** In the order of their delivery. */
  async outlines(): Promise<readonly Outline[]> {
    const lines: Outline[] = [];
    for await (const { n, text } of readJournal(this.system, this.#source)) {
      const line = decoded(n === lines.length + 1 ? text : undefined);
      lines.push(withResult({ ...line, n, bytes: utf8Bytes(text) }, ""));
    }
    return inOrder(lines) as readonly Outline[];
  }

  /** The line with its result. */
  async filled(line: Outline): Promise<Outline> {
    const find = () => this.#piece.find(({ n }) => n === line.n)?.text;
    if (find() === undefined) {
      const range = { after: line.n - 1, limit: JOURNAL_LINES_MAX, bytesMax: READ_BYTES };
      this.#piece = await this.system.journal({ ...this.#source, ...range });
    }
    const stored = decoded(find());
    return withResult(line, "wait" in stored ? stored.wait.result ?? "" : stored.step[1]);
  }

  /** The lines with their results, for another journal. */
  async texts(lines: readonly Outline[]): Promise<string[]> {
    const texts: string[] = [];
    for (const line of lines) texts.push(textOf(await this.filled(line)));
    return texts;
  }
}

/** At least one, which may be empty. */
export function pagesOf(lines: readonly Outline[]): Outline[][] {
  const pages: Outline[][] = [[]];
  let bytes = 0;
  for (const line of lines) {
    if (bytes > 0 && bytes + line.bytes > PAGE_BYTES_MAX) {
      pages.push([]);
      bytes = 0;
    }
    pages.at(-1)!.push(line);
    bytes += line.bytes;
  }
  return pages;
}

function decoded(text: string | undefined): HistoryLine {
  const line = text === undefined ? undefined : ifReadable(() => decodeLine(text));
  if (line !== undefined) return line;
  throw new Obstacle(
    "a part of the job's history is lost or unreadable: retry it from the start, which gives it new idempotency keys",
  );
}

function withResult(line: Outline, result: string): Outline {
  if ("wait" in line) {
    return line.wait.result === undefined ? line : { ...line, wait: { ...line.wait, result } };
  }
  const [name, , turn, effects] = line.step;
  return { ...line, step: [name, result, turn, effects] };
}

function textOf(line: HistoryLine): string {
  if ("wait" in line) return encodeEndedWait(line.wait);
  const { step: [name, result, turn, effects], atMs, times, beside } = line;
  return encodeStep({
    name,
    result,
    turn,
    effects,
    ...(atMs !== undefined && { atMs, times, beside }),
  });
}
