/**
 * OrderDriver: performs the tasks of ordered keys. A key repeats a task that gets no answer, so nothing here must
 * survive a crash.
 *
 * Intuition: a job is called twice, a second apart, and its key hears only the second answer. So a job that ends in
 * between saves its key a commit, and needs no outbox entry (order.T5).
 * @module
 */
import { isBlockedBy } from "../job/blockers.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { isOver, JOB_KIND } from "../job/codec.ts";
import type { JobEvent, JobSubscriber } from "../job/events.ts";
import type { JobMessage, JobReply } from "../job/messages.ts";
import type { MessageOutcome } from "../../runtime/actor/envelope.ts";
import { ORDERED_KEY_KIND, type OrderedKeyMessage, type OrderedKeyTask } from "./behaviour.ts";
import { followsHeldJob, readDeadlocked } from "./deadlock_driver.ts";
import type { OutboxMessage } from "../outbox/outbox.ts";
import { readHeir } from "./heir_driver.ts";
import { entryId, leavingTicket } from "./ids.ts";
import { ORDER_OUTBOX } from "./outbox.ts";
import { decodePage, PAGE_KIND } from "./page.ts";
import { readFollower } from "./standing_driver.ts";
import { isWatched, keyIdOf, WATCHED_MS } from "./turns.ts";

type Address = Pick<Snapshot, "kind" | "id">;
type OnOutcome = (settled: MessageOutcome<unknown>) => void;

/** The runtime, as far as ordered keys need it. */
export interface OrderSystem extends Pick<ActorSystem, "read" | "readAll"> {
  /** Messages go as a user's, because an actor that no longer exists is no dead letter. */
  readonly router: {
    send(
      to: Address,
      letter: { readonly lane: "user"; readonly message: unknown },
      settle: OnOutcome,
    ): void;
  };
}

/** Second calls are made together, so often, ms. They come after `WATCHED_MS`, and before the key repeats its task. */
const TICK_MS = 250;
const TICKS_TO_SECOND_CALL = WATCHED_MS / TICK_MS + 1;
/** The pauses between looks at a relay double, ms. Together they end before the key repeats its task. */
const RELAY_PAUSE_MS = { first: 5, last: 640 } as const;

type Call = Extract<OrderedKeyTask, { readonly kind: "call" }>;
type CallTerms = Pick<
  Extract<JobMessage, { readonly kind: "your-turn" }>,
  "isTooSoon" | "isAwaited"
>;

/** One per node. */
export class OrderDriver implements JobSubscriber {
  /** By key, for each of the latest ticks, newest first. Empty while no timer runs. */
  #secondCalls: Map<ActorId, Call>[] = [];

  constructor(private readonly system: OrderSystem, private readonly clock: Pick<Clock, "after">) {}

  perform(task: OrderedKeyTask, key: ActorId): void {
    this.#dropSecondCall(key);
    if (task.kind === "call") return this.#callAfterRelay(task, key);
    if (task.kind === "hand-over") {
      const { places: join, passed } = task;
      // The message creates a missing key. If the store refuses that, the room repeats its task.
      return this.#tellKey(task.key, { kind: "news", news: [{ join }] }, ({ kind }) => {
        if (kind !== "handled") return;
        this.#tellKey(key, { kind: "handed-over", passed, count: join.length });
      });
    }
    const { page } = task;
    if (task.kind === "read-page") {
      // A page is missing only if an operator has deleted it as unreadable.
      return void this.system.read(page).then((found) =>
        this.#tellKey(key, {
          kind: "page-read",
          page,
          places: found ? decodePage(found).places : [],
        })
      ).catch(reportIfBug);
    }
    this.#send({ kind: PAGE_KIND, id: page }, { kind: "delete" }, (got) => {
      if (isAnswer(got)) this.#tellKey(key, { kind: "page-deleted", page });
    });
  }

  /** Tells keys at once that their jobs have left. Their outbox entries then have nothing to do, unless that fails. */
  changed(events: readonly JobEvent[]): void {
    for (const event of events) {
      const { before, before: { turn }, after } = event;
      if (turn === undefined || isBlockedBy(before, "turn")) continue;
      if (after.turn?.ticket !== turn.ticket) this.#left(event, turn.ticket);
    }
  }

  /** The job has given up the turn that it had with `ticket`. */
  #left({ id, atMs, before, after }: JobEvent, ticket: string): void {
    const key = keyIdOf(before.spec);
    this.#dropSecondCall(key);
    this.#tellKey(key, { kind: "news", news: [{ leave: [id, ticket] }] }, (got) => {
      // It has no entry, or one that also has it join another key.
      if (isWatched(before, atMs) || after.turn !== undefined) return;
      const entry = { kind: ORDER_OUTBOX.kind, id: entryId(id, leavingTicket(id, ticket)) };
      if (isAnswer(got)) this.#send(entry, { kind: "told" } satisfies OutboxMessage);
    });
  }

  /** The job of a reservation exists once its relay has ended, or never. If that takes long, the key repeats its task. */
  #callAfterRelay(call: Call, key: ActorId, pauseMs: number = RELAY_PAUSE_MS.first): void {
    const [, , relay] = call.place;
    if (relay === undefined) return this.#call(call, key);
    this.system.read(relay).then((found) => {
      if (isOver(found)) return this.#call(call, key);
      if (pauseMs > RELAY_PAUSE_MS.last) return;
      this.clock.after(pauseMs, () => this.#callAfterRelay(call, key, 2 * pauseMs));
    }).catch(reportIfBug);
  }

  #call(call: Call, key: ActorId, terms: CallTerms = {}): void {
    const { place, place: [id, ticket], passed } = call;
    const callsAgain = !call.isLast;
    const message: JobMessage = { kind: "your-turn", ticket, callsAgain, ...terms };
    this.#send({ kind: JOB_KIND, id }, message, (got) => {
      if (!isAnswer(got)) return;
      const reply = got.kind === "handled" ? got.reply as JobReply : undefined;
      const isTaken = reply?.kind === "done";
      const answer = () => this.#tellKey(key, { kind: "called", place, passed, isTaken });
      if (!isTaken && place[2] !== undefined) {
        return void readHeir(this.system, place)
          .then((heir) => this.#tellKey(key, { kind: "called", place, passed, isTaken, heir }))
          .catch(reportIfBug);
      }
      if (isTaken && reply.yields && !terms.isAwaited) return this.#callIfAwaited(call, key);
      if (isTaken && reply.isFollower && !callsAgain && !terms.isTooSoon) {
        // (order.T8)
        return void followsHeldJob(this.system, id).then((isTooSoon) =>
          isTooSoon ? this.#call(call, key, { isTooSoon }) : answer()
        ).catch(reportIfBug);
      }
      if (isTaken && reply.awaitsOtherKey && !callsAgain) {
        return void this.#endDeadlock(id).then(answer).catch(reportIfBug);
      }
      if (!isTaken || !callsAgain) return answer();
      if (this.#secondCalls.length === 0) this.#beginTick();
      this.#secondCalls[0]!.set(key, call);
    });
  }

  async #endDeadlock(undo: ActorId): Promise<void> {
    const place = await readDeadlocked(this.system, undo);
    if (place === undefined) return;
    const message: JobMessage = { kind: "go-ahead", ticket: place[1] };
    this.#send({ kind: JOB_KIND, id: place[0] }, message);
  }

  /** For a list that yields (order.T9). While a relay has yet to show what follows it, the key repeats its task. */
  #callIfAwaited(call: Call, key: ActorId): void {
    const { place, passed, joins } = call;
    const answer = () =>
      this.#tellKey(key, { kind: "called", place, passed, isTaken: true, yields: { joins } });
    if (joins === undefined) return answer();
    readFollower(this.system, key, place[0]).then((follower) => {
      if (follower === "job") this.#call(call, key, { isAwaited: true });
      else if (follower === undefined) answer();
    }).catch(reportIfBug);
  }

  #beginTick(): void {
    this.#secondCalls.unshift(new Map());
    this.clock.after(TICK_MS, () => {
      const [due = []] = this.#secondCalls.splice(TICKS_TO_SECOND_CALL - 1);
      if (this.#secondCalls.some(({ size }) => size > 0)) this.#beginTick();
      else this.#secondCalls = [];
      for (const [key, call] of due) this.#call({ ...call, isLast: true }, key);
    });
  }

  #dropSecondCall(key: ActorId): void {
    for (const calls of this.#secondCalls) calls.delete(key);
  }

  #tellKey(id: ActorId, message: OrderedKeyMessage, settle?: OnOutcome): void {
    this.#send({ kind: ORDERED_KEY_KIND, id }, message, settle);
  }

  #send(to: Address, message: unknown, settle: OnOutcome = () => {}): void {
    this.system.router.send(to, { lane: "user", message }, settle);
  }
}

function isAnswer({ kind }: MessageOutcome<unknown>): boolean {
  return kind === "handled" || kind === "missing";
}
