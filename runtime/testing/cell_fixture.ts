/**
 * One cell on a host that does nothing by itself, for tests.
 * @module
 */
import type { MessageOutcome } from "../actor/envelope.ts";
import type { MessagePriority } from "../actor/mailbox.ts";
import { Fault, type FaultCode } from "../fault.ts";
import { actorId, type InstanceId, type NodeName, type ShardId } from "../ids.ts";
import type { Snapshot } from "../snapshot.ts";
import type { Transition, WriteOutcome } from "../store/port.ts";
import { counter, type CounterMessage, counterSnapshot, type CounterState } from "./counter.ts";
import { VirtualClock } from "./virtual_clock.ts";
import { Cell } from "../system/cell.ts";
import type { CellHost } from "../system/cell_host.ts";
import { Rounds } from "../system/rounds.ts";

export const SNAPSHOT = counterSnapshot("c", { shards: 1 });
export const APPLIED: WriteOutcome = { kind: "applied" };
export const ADD: CounterMessage = { kind: "add", by: 1, effects: ["rang"] };
export const GET: CounterMessage = { kind: "get" };
export const CRASH: CounterMessage = { kind: "crash" };

export function fault(code: FaultCode): Fault {
  return new Fault("store.apply", code, { message: "injected" });
}

/** A cell whose host does nothing by itself: the test answers loads, commits and repairs. */
export function setup(behaviour = counter) {
  const clock = new VirtualClock();
  const events: string[] = [];
  const commits: { transition: Transition; done: (outcome: WriteOutcome | Fault) => void }[] = [];
  const repairs: ((found: Snapshot | undefined | "unread") => void)[] = [];
  const owned = { epoch: 1 as number | undefined, hasValidLease: true };
  const performing = { act: (_effect: string) => {} };
  const rounds: Rounds = new Rounds({
    clock,
    commits: {
      submitAll: (items, writes, done) =>
        writes.forEach((write, at) =>
          commits.push({
            transition: write as Transition,
            done: (outcome) => done([items[at]!], [outcome]),
          })
        ),
    },
    decided: (members, writes) => rounds.commit(members, writes),
    moved: (moves) => {
      for (const { before, after, inserted } of moves) {
        events.push(`moved ${before.version}-${after.version}`);
        if (inserted) events.push(`inserted ${inserted.map(({ id }) => id)}`);
      }
    },
    performed: () => {},
  });
  const host: CellHost<string> = {
    insert: () => {},
    clock,
    rounds: {
      // At once, so that tests needn't wait.
      add: (member) => (rounds.add(member), rounds.run()),
      commit: (members, writes) => rounds.commit(members, writes),
      applied: (members) => rounds.applied(members),
    },
    epochOf: () => owned.epoch,
    hasValidLease: () => owned.hasValidLease,
    context: (id, nextVersion, nowMs) => ({
      id,
      isAlive: () => false,
      nextVersion,
      nowMs,
      chance: 0.5,
      unique: "unique",
      node: "a" as NodeName,
      boot: "a1" as InstanceId,
    }),
    load: () => void events.push("load"),
    readBehindFence: (_id, _shard, done) => void repairs.push(done),
    fenced: (_shard, epoch) => {
      events.push(`fenced ${epoch}`);
      owned.epoch = undefined;
      cell.drop();
    },
    perform: (effect) => {
      events.push(effect);
      performing.act(effect);
    },
    deadLetter: (_id, { reason }) => void events.push(`letter ${reason}`),
    crashed: (_id, { directive }) => void events.push(directive.kind),
    unreadable: (_snapshot, _error, done) => done(false),
    assertReadable: () => {},
    mayStay: () => true,
    keep: () => {},
    prepareWakeUps: () => () => {},
    left: () => void events.push("left"),
    retryLater: (act) => void clock.after(50, act),
  };
  const cell = new Cell<CounterState, CounterMessage, number, string>(
    actorId("c"),
    0 as ShardId,
    behaviour,
    host,
  );
  const settled: string[] = [];
  const send = (message: CounterMessage, lane: MessagePriority = "user") =>
    cell.offer({
      lane,
      message,
      crashes: 0,
      settle: (end: MessageOutcome<number>) => {
        const reply = end.kind === "handled" ? ` ${end.reply}` : "";
        settled.push(`${message.kind} ${end.kind}${reply}`);
        if (end.kind === "handled") events.push("replied");
      },
    });
  const answer = (outcome: WriteOutcome | Fault) => commits.shift()!.done(outcome);
  const loaded = () => {
    cell.loaded(SNAPSHOT);
    events.length = 0;
  };
  return {
    cell,
    clock,
    events,
    commits,
    repairs,
    owned,
    performing,
    settled,
    send,
    answer,
    loaded,
  };
}
