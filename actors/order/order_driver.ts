/**
 * OrderDriver: performs the tasks of ordered keys. It has no state: a key repeats a task that gets no answer.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { JOB_KIND } from "../job/codec.ts";
import type { JobSubscriber } from "../job/events.ts";
import type { JobMessage, JobReply } from "../job/messages.ts";
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import { ORDERED_KEY_KIND, type OrderedKeyMessage, type OrderedKeyTask } from "./behaviour.ts";
import { decodePage, PAGE_KIND } from "./page.ts";
import { keyIdOf } from "./turns.ts";

/** The runtime, as far as ordered keys need it. */
export interface OrderSystem {
  /** Messages go as a user's, because an actor that no longer exists is no dead letter. */
  readonly router: {
    send(
      to: { readonly kind: string; readonly id: ActorId },
      letter: { readonly lane: "user"; readonly message: unknown },
      settle: (settled: MessageOutcome<unknown>) => void,
    ): void;
  };
  read(id: ActorId): Promise<Snapshot | undefined>;
}

/** Performs the tasks of ordered keys on `system`. */
export function performOrderTasks(
  system: OrderSystem,
): (task: OrderedKeyTask, key: Pick<Snapshot, "id">) => void {
  return (task, { id }) => {
    const answer = (message: OrderedKeyMessage) => tellKey(system, id, message);
    if (task.kind === "call") {
      const { place, place: [jobId, ticket], passed } = task;
      const message: JobMessage = { kind: "your-turn", ticket };
      return system.router.send({ kind: JOB_KIND, id: jobId }, { lane: "user", message }, (got) => {
        if (got.kind !== "handled" && got.kind !== "missing") return;
        const isTaken = got.kind === "handled" && (got.reply as JobReply).kind === "done";
        answer({ kind: "called", place, passed, isTaken });
      });
    }
    const { page } = task;
    if (task.kind === "read-page") {
      // A page is missing only if an operator has deleted it as unreadable.
      return void system.read(page).then((found) =>
        answer({ kind: "page-read", page, places: found ? decodePage(found).places : [] })
      ).catch(() => {});
    }
    const letter = { lane: "user", message: { kind: "delete" } } as const;
    system.router.send({ kind: PAGE_KIND, id: page }, letter, ({ kind }) => {
      if (kind === "handled" || kind === "missing") answer({ kind: "page-deleted", page });
    });
  };
}

/** Tells a key at once that its job has left, so that it needn't wait for the outbox while that waits for other keys. */
export function turnEndsOn(system: OrderSystem): JobSubscriber {
  return {
    changed: (events) => {
      for (const { id, before: { turn, spec }, after } of events) {
        if (turn === undefined || turn.isHeld || after.turn?.ticket === turn.ticket) continue;
        tellKey(system, keyIdOf(spec), { kind: "news", news: [{ leave: [id, turn.ticket] }] });
      }
    },
  };
}

function tellKey(system: OrderSystem, id: ActorId, message: OrderedKeyMessage): void {
  system.router.send({ kind: ORDERED_KEY_KIND, id }, { lane: "user", message }, () => {});
}
