/**
 * RepairDriver: reads the next old outcomes of a fan-out that is being repaired, and what has become of the failed children.
 *
 * Not here: what the parent does with them (repair.ts).
 * @module
 */
import type { ActorId } from "../../../runtime/ids.ts";
import { utf8Bytes } from "../../../runtime/json/text.ts";
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { ifReadable } from "../../../runtime/unreadable.ts";
import type { OutboxSystem } from "../../outbox/outbox_driver.ts";
import { isSkipped, type ItemOutcome, OUTCOMES_PER_PAGE } from "../attempt/waits.ts";
import { decodeJob } from "../codec.ts";
import type { JobMessage } from "../messages.ts";
import { batchOf, itemId, itemsStream, outcomesStream } from "../submitting/child_ids.ts";
import { OUTCOME_CHARS_MAX } from "./children.ts";
import { endOf } from "./outbox.ts";
import type { Repair, RepairedItems, Vacancy } from "./state.ts";

type System = Pick<OutboxSystem, "read"> & Pick<ActorSystem, "journal">;

interface Place {
  /** The parent's id. */
  readonly id: ActorId;
  readonly vacancy: Vacancy;
  readonly repair: Repair;
  /** Takes a new child from the quotas. `isIdle`: the fan-out has no other unfinished child. */
  readonly mayCreate: (payload: string, isIdle: boolean) => Promise<boolean>;
}

/** Undefined if the next item has to wait, for a quota or for the row of its purged child to go. Rejects with `Fault`. */
export async function readRepairedItems(
  system: System,
  { id, vacancy, repair, mayCreate }: Place,
): Promise<JobMessage | undefined> {
  const { base, created, room, isIdle } = vacancy;
  const after = created % OUTCOMES_PER_PAGE;
  const stream = outcomesStream(repair.from, Math.floor(created / OUTCOMES_PER_PAGE));
  const range = { after, limit: OUTCOMES_PER_PAGE, bytesMax: OUTCOME_CHARS_MAX };
  const items = new ItemPages(system, id, vacancy);
  const completed: ItemOutcome[] = [];
  const again: RepairedItems["again"][number][] = [];
  let [copied, oldBytes, addedChars] = [0, 0, 0];
  for (const { text } of await system.journal({ id, stream, ...range })) {
    const old: ItemOutcome = JSON.parse(text);
    const { index, incarnation } = old;
    const item = { index, ...(isSkipped(old) && { skipped: old }) };
    if (old.state === "completed") {
      completed.push(old);
      copied++;
    } else {
      if (again.length === room || addedChars > OUTCOME_CHARS_MAX) break;
      const stored = await system.read(itemId(base, index));
      const child = stored && ifReadable(() => decodeJob(stored));
      if (stored === undefined || child?.purged) {
        const payload = await items.payloadOf(index);
        if (payload === undefined) break;
        if (stored !== undefined || !await mayCreate(payload, isIdle && again.length === 0)) {
          if (oldBytes === 0) return undefined;
          break;
        }
        again.push({ ...item, payload, ...(incarnation !== undefined && { incarnation }) });
        addedChars += payload.length;
      } else if (child?.state === "completed") {
        completed.push({ index, ...endOf(stored.id, child) });
        addedChars += child.result.length;
      } else again.push(item);
    }
    oldBytes += utf8Bytes(text);
  }
  const taken = { completed, again, copied, oldBytes, ...items.knownPageOf(created - after) };
  return { kind: "repair-items", batch: repair.to, created, ...taken };
}

/** The payloads in one page of a fan-out's items; none if it isn't stored. Rejects with `Fault`. */
export async function readItems(
  system: Pick<ActorSystem, "journal">,
  id: ActorId,
  { base, page }: Pick<Vacancy, "base" | "page">,
): Promise<readonly string[]> {
  const stream = itemsStream(batchOf(base), page);
  const lines = await system.journal({ id, stream, after: 0, limit: JOURNAL_LINES_MAX });
  return JSON.parse(lines.at(-1)?.text ?? "[]");
}

/** Finds items by their index. Pages differ in length, so it reads on from one whose start is known. */
class ItemPages {
  /** The index of the first item of each page, from the vacancy's page on. */
  readonly #starts: number[];
  #held: { readonly page: number; readonly payloads: readonly string[] } | undefined;

  constructor(
    private readonly system: System,
    private readonly id: ActorId,
    private readonly vacancy: Vacancy,
  ) {
    this.#starts = [vacancy.pageStart];
  }

  /** The last page that is known to begin no later than this item. */
  knownPageOf(index: number): Pick<Vacancy, "page" | "pageStart"> {
    const at = this.#starts.findLastIndex((start) => start <= index);
    return { page: this.vacancy.page + at, pageStart: this.#starts[at]! };
  }

  /** Undefined if the item isn't stored. */
  async payloadOf(index: number): Promise<string | undefined> {
    const { system, id, vacancy: { base } } = this;
    for (;;) {
      const { page, pageStart } = this.knownPageOf(index);
      if (this.#held?.page !== page) {
        this.#held = { page, payloads: await readItems(system, id, { base, page }) };
      }
      const { payloads } = this.#held;
      const end = pageStart + payloads.length;
      if (index < end || payloads.length === 0) return payloads[index - pageStart];
      this.#starts.push(end);
    }
  }
}
