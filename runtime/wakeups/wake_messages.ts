/**
 * WakeMessages: sends actors the message that their kind defines for a wake-up.
 * @module
 */
import type { MessageOutcome } from "../actor/envelope.ts";
import type { ActorId } from "../ids.ts";
import { type DueEntry, kindOfLane } from "../snapshot.ts";
import type { WakeEnd } from "./window_events.ts";

/** A kind's messages for actors that are due, and for those that are due and wait for capacity. */
export interface KindWakeMessages {
  readonly wake: (id: ActorId, lane: string) => unknown;
  readonly overdue: (() => unknown) | null;
}

export interface WakeMessagesOptions {
  readonly tell: (
    to: { readonly kind: string; readonly id: ActorId },
    message: unknown,
    settle: (settled: MessageOutcome<unknown>) => void,
  ) => void;
  readonly log: (
    level: "error",
    message: string,
    fields: Readonly<Record<string, unknown>>,
  ) => void;
}

export class WakeMessages {
  readonly #kinds = new Map<string, KindWakeMessages>();

  constructor(private readonly options: WakeMessagesOptions) {}

  /** Registers a kind. */
  register(kind: string, waking: KindWakeMessages): void {
    this.#kinds.set(kind, waking);
  }

  /** Wakes actors; `ended` is called once for each, when its message was handled or could not be delivered. */
  wake(entries: readonly DueEntry[], ended: (entry: DueEntry, end: WakeEnd) => void): void {
    let lane = "";
    let kind = "";
    for (const entry of entries) {
      if (entry.lane !== lane) kind = kindOfLane(lane = entry.lane);
      const { id } = entry;
      const waking = this.#kinds.get(kind);
      if (waking !== undefined) {
        this.options.tell({ kind, id }, waking.wake(id, lane), (settled) => {
          ended(entry, settled.kind === "busy" ? "unreached" : "handled");
        });
        continue;
      }
      // Inserted by another version of the program: the actor waits, which the log shows, and does no harm.
      const { wakeAtMs, rank } = entry;
      const fields = { event: "wakeup.untaken", id, wakeAtMs, lane, rank };
      this.options.log("error", "no actor handles this wake-up", fields);
      ended(entry, "handled");
    }
  }

  /** Notifies an actor that it became due and waits. */
  overdue(entry: DueEntry): void {
    const kind = kindOfLane(entry.lane);
    const message = this.#kinds.get(kind)?.overdue?.();
    if (message !== undefined) this.options.tell({ kind, id: entry.id }, message, () => {});
  }
}
