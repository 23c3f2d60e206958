/**
 * Mutations of signals for unique keys.
 * @module
 */
import { decodeJob, encodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import { label } from "../../actors/job/stored/indexing.ts";
import type { Signal } from "../../actors/job/waits/state.ts";
import type { Draft, Snapshot } from "../../runtime/snapshot.ts";
import type { Transition, Write } from "../../runtime/store/port.ts";
import { wrapStore } from "../../runtime/store/wrapped_driver.ts";
import type { Mutation } from "./mutation.ts";
import { withRequestText } from "./stream_mutations.ts";

/** Signals are lost, doubled, or reordered. */
export const SIGNAL_MUTATIONS: readonly Mutation[] = [
  {
    name: "unread-signals-dropped",
    breaks: "a successor gets none of the signals that the job before it left unread",
    signals: true,
    wire: withSuccessorsSignals(() => []),
  },
  {
    name: "unread-signal-doubled",
    breaks: "a successor gets the last unread signal twice",
    signals: true,
    wire: withSuccessorsSignals((mailbox) => [...mailbox, mailbox.at(-1)!]),
  },
  {
    name: "unread-signals-reversed",
    breaks: "a successor gets the unread signals in the wrong order",
    signals: true,
    wire: withSuccessorsSignals((mailbox) => mailbox.toReversed()),
  },
  {
    name: "signal-without-receipt",
    breaks: "a repeated signal for a key is stored again",
    signals: true,
    relay: withRequestText((text) => text.replace(/,"idempotencyKey":"[^"]*"/g, "")),
  },
  {
    name: "unawaited-wait-takes-signal",
    breaks: "a worker doesn't say which waits its handler has yet to await",
    signals: true,
    relay: withRequestText((text) => text.replace(/,"unheard:[^"]*"/g, "")),
  },
  {
    name: "failed-job-strands-signals",
    breaks: "the signals that a failed job leaves unread go to no other job",
    signals: true,
    wire: (store) => ({
      ...wrapStore(store, (_op, work) => work()),
      apply: (batch) => store.apply(batch.map(strandingIfFailed)),
    }),
  },
];

/** As if they had been sent to the job's id. */
function strandingIfFailed(write: Write): Write {
  if (write.kind !== "transition" || !write.index.labels.includes(label.state("failed"))) {
    return write;
  }
  return { ...write, head: write.head.replaceAll(',"byKey":true', "") };
}

type Carried = NonNullable<Transition["carries"]>;

function withCarried(change: (carries: Carried) => Carried): NonNullable<Mutation["wire"]> {
  return (store) => ({
    ...wrapStore(store, (_op, work) => work()),
    apply: (batch) =>
      store.apply(
        batch.map((write) =>
          write.kind === "transition" && write.carries
            ? { ...write, carries: change(write.carries) }
            : write
        ),
      ),
  });
}

function withSuccessorsSignals(
  change: (mailbox: readonly Signal[]) => readonly Signal[],
): NonNullable<Mutation["wire"]> {
  const changed = (draft: Draft): Draft => {
    const job = draft.kind === JOB_KIND ? decodeJob(draft as Snapshot) : undefined;
    if (job?.keySignals?.predecessor === undefined) return draft;
    const waits = { ...job.waits!, mailbox: change(job.waits!.mailbox) };
    return { ...draft, head: encodeJob({ ...job, waits }).head };
  };
  return withCarried((carries) =>
    carries.inserts ? { ...carries, inserts: carries.inserts.map(changed) } : carries
  );
}
