/**
 * Additions: how a job takes items, and how its list closes.
 *
 * Intuition: writing the whole list for each item would cost n² bytes. So an addition is one line of the job's journal
 * `items`, and the body is written only when the list has doubled, and when it closes. The lines that the stored body
 * lacks are its tail. Whoever reads the job gets the body with its tail (whole_lists_driver.ts).
 *
 * Invariants: collect.A1. An addition and the start are commits of the same job, so an item is either in the list that
 * the handler gets, or refused. collect.A2. The receipts of items are committed with them. collect.A3. A stored body has
 * at least half of its list, so that the limits on what is read at once still hold roughly. collect.A4. A list that
 * expires takes no item once it is due, because its expiry counts from then.
 * @module
 */
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { invariant } from "../../../runtime/fault.ts";
import { encodeSpec } from "../codec.ts";
import { dueWithin } from "../commands/commands.ts";
import { withBody } from "../commands/respec.ts";
import { isExpired } from "../deadlines/expiry.ts";
import type { IfItems, JobMessage } from "../messages.ts";
import type { JobSpec } from "../spec.ts";
import { isUntouched } from "../start.ts";
import type { JobState } from "../state.ts";
import { type JobChange, type JobStep, transitionTo, unchanged, withState } from "../step.ts";
import {
  type Addition,
  additionOf,
  closed,
  hasList,
  isOpen,
  NO_ITEMS,
  offer,
  type OpenSpec,
  withAddition,
} from "./list.ts";
import { countAlike, departuresOf } from "./option_table.ts";

/** The journal with the additions to an open list. */
export const ITEMS_STREAM = "items";

type Offered = Extract<JobMessage, { readonly kind: "collect" }>;

const NONE_TAKEN = { taken: 0, isNextKnown: false } as const;

/** `collect`: appends the first of the items, as far as the list takes them (collect.A1, collect.A2). */
export function collect(job: JobState, message: Offered, context: ReducerContext): JobStep {
  const { spec } = job;
  const step = isOpen(spec)
    ? offered(job, { spec, message, context })
    : unchanged(job, { kind: "done", list: NONE_TAKEN });
  return {
    ...step,
    repliedBody: encodeSpec({ ...step.state, spec: withoutItems(step.state.spec) }),
  };
}

export function hasMoreItems({ spec: { collect } }: JobState, { ifItems }: IfItems): boolean {
  return collect ? collect.count > (ifItems ?? Infinity) : false;
}

/** The spec for the answer to a sender, whose cost must not grow with the list. */
export function withoutItems(spec: JobSpec): JobSpec {
  const open = isOpen(spec) && { collect: { ...spec.collect, open: NO_ITEMS } };
  return { ...spec, ...open, payload: "null" };
}

/** An item's spec without what is large and never compared. */
export function optionsOfItem({ traceContext: _, ...spec }: OpenSpec): OpenSpec {
  return { ...spec, payload: "null" };
}

/** An open list, and the message with items for it. */
interface Offering {
  readonly spec: OpenSpec;
  readonly message: Offered;
  readonly context: ReducerContext;
}

/** A list that can't take the first item closes, and keeps its time. */
function offered(job: JobState, offering: Offering): JobStep {
  const { spec, message, context: { nowMs } } = offering;
  const { lines } = spec.collect.open;
  invariant(lines === (job.tail?.lines ?? lines), "a list was read without its tail");
  const items = message.items.slice(0, countAlike(spec, message.options)); // (collect.O2)
  if (items.length > 0 && !message.closes && !isTooOld(job, nowMs)) {
    return added(job, { ...offering, message: { ...message, items } });
  }
  return closing(transitionTo(job, {}, { nowMs, reply: { kind: "done", list: NONE_TAKEN } }), spec);
}

/** (collect.A4) One that has expired, and is about to be cancelled, would take new items with it. */
function isTooOld(job: JobState, nowMs: number): boolean {
  if (job.spec.expiry === undefined) return false;
  return job.state === "pending" || nowMs >= job.runAtMs || isExpired(job, nowMs);
}

function added(job: JobState, { spec, message, context: { nowMs } }: Offering): JobStep {
  const { items, receipts } = message;
  const { lines } = spec.collect.open;
  const { taken, isNextKnown, isFull } = offer(spec, items);
  const reply = { kind: "done", list: { taken: taken.length, isNextKnown } } as const;
  if (taken.length === 0 && !isFull) return unchanged(job, reply);
  const joined = taken.length > 0 && { lastItemAtMs: nowMs };
  const inserts = receipts.slice(0, taken.filter(({ id }) => id !== undefined).length);
  const addition = additionOf(taken);
  const longer = taken.length === 0 ? spec : withAddition(spec, addition, lines);
  if (isFull) {
    const due = dueWithin(job, { nowMs, atMs: 0 });
    const step = transitionTo(job, { ...due, ...joined }, { nowMs, reply });
    return closing({ ...step, carries: { inserts } }, longer);
  }
  const storedChars = job.tail?.storedChars ?? spec.payload.length;
  const isDoubled = longer.payload.length > 2 * storedChars; // (collect.A3)
  const tail = isDoubled ? undefined : { lines: lines + 1, storedChars };
  const step = transitionTo(job, { tail, ...joined }, { nowMs, reply });
  const state = { ...step.state, spec: tail ? withAddition(spec, addition, tail.lines) : longer };
  const body = encodeSpec(state);
  const journal = { stream: ITEMS_STREAM, texts: [lineOf(addition)] };
  const carries = tail ? { inserts, lines: journal, bodyInMemory: body } : { inserts, body };
  return { ...withState(step, state), carries };
}

/**
 * Applies what follows for the job's list from any message but `collect`. It closes when the job
 * starts or ends, when a user changes whom it belongs to or its options, or when it is due and expires. A closed one
 * may get another payload.
 */
export function settleList(step: JobStep, { before, message, context }: JobChange): JobStep {
  const { state } = step;
  const { spec } = state;
  if (!spec.collect || message.kind === "collect") return step;
  if (!isOpen(spec)) {
    if (spec.payload === before.spec.payload) return step;
    const collect = { ...spec.collect, count: countOf(spec) };
    return withBody(withState(step, { ...state, spec: { ...spec, collect } }));
  }
  const isChanged = spec.queue !== before.spec.queue ||
    spec.concurrencyKey !== before.spec.concurrencyKey ||
    message.kind === "update" && departuresOf(spec, before.spec).length > 0;
  if (isChanged || !isUntouched(state) || isTooOld(state, context.nowMs)) {
    return closing(step, spec);
  }
  return step.carries?.body === undefined ? step : withState(step, { ...state, tail: undefined });
}

function countOf(spec: JobSpec): number {
  return hasList(spec) ? (JSON.parse(spec.payload) as unknown[]).length : 1;
}

/** `step`, in which the job gets this list for good. */
function closing(step: JobStep, spec: OpenSpec): JobStep {
  const whole = withBody(withState(step, { ...step.state, spec: closed(spec), tail: undefined }));
  if (spec.collect.open.lines === 0) return whole;
  const droppedJournals = [...whole.carries?.droppedJournals ?? [], ITEMS_STREAM];
  return { ...whole, carries: { ...whole.carries, droppedJournals } };
}

function lineOf({ count, ids, payloads }: Addition): string {
  return `${count} ${ids} ${payloads}`;
}

/** The additions of these lines, as one. */
export function additionIn(lines: readonly string[]): Addition {
  let [count, ids] = [0, ""];
  const payloads = lines.map((line) => {
    const first = line.indexOf(" ");
    const second = line.indexOf(" ", first + 1);
    count += Number(line.slice(0, first));
    ids += line.slice(first + 1, second);
    return line.slice(second + 1);
  }).join();
  return { count, ids, payloads };
}
