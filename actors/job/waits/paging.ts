/**
 * Paging: moves the signals of a long mailbox, and their idempotency keys, from the job's head into pages.
 *
 * Intuition: the head is written at each change, so n signals in it would cost n² bytes. Reducers always see the whole
 * mailbox (../stored/pages.ts). A commit has lines for only one journal, so signals wait in the head for one that has none.
 *
 * Invariants: waits.PG1. A job has pages only while it is unfinished and they have an unread signal. So a job that keeps
 * up with its signals can be read by the previous release. waits.PG2. When a page is added, at least half of what the
 * pages hold still counts. waits.PG3. Signals that a user drops leave the store with that commit.
 * @module
 */
import { JOURNAL_LINES_MAX } from "../../../runtime/limits.ts";
import { type JobChange, type JobStep, withState } from "../step.ts";
import { noPages, pagesStream, split, withPage } from "../stored/pages.ts";
import { fillOf } from "./signals.ts";
import { NO_WAITS, type Page, type Pages } from "./state.ts";

/** A shorter mailbox gets no pages. */
const PAGED_SIGNALS_MIN = 16;
/** So many keys get a page even without a signal. */
const PAGED_KEYS_MIN = 8;

export interface PagingTerms {
  /** False while the cluster may have a node that can't read pages. */
  readonly mayPageSignals: () => boolean;
}

export function pageSignals(
  step: JobStep,
  { before, message, context }: JobChange,
  terms: PagingTerms,
): JobStep {
  const { pages } = before;
  const waits = step.state.waits ?? NO_WAITS;
  const isLong = waits.mailbox.length >= PAGED_SIGNALS_MIN;
  if (pages === undefined && !isLong) return step;
  const isOver = step.state.finishedAtMs !== null; // (waits.PG1)
  if (isOver || message.kind === "drop-signals" || !terms.mayPageSignals()) { // (waits.PG3)
    return withoutPages(step, pages);
  }
  const mayWrite = step.carries?.lines === undefined;
  const anew = () => {
    const inHead = withoutPages(step, pages);
    const page = { mailbox: waits.mailbox, keys: waits.keys };
    return isLong && mayWrite ? withNewPage(inHead, noPages(context.nextVersion), page) : inHead;
  };
  if (pages?.content === undefined) return anew();
  const mailbox = split(waits.mailbox, pages.content.mailbox);
  if (mailbox.paged.length === 0) return anew(); // (waits.PG1)
  const keys = split(waits.keys, pages.content.keys);
  const page = { mailbox: mailbox.rear, keys: keys.rear };
  if (!mayWrite || page.mailbox.length === 0 && page.keys.length < PAGED_KEYS_MIN) {
    return step.state.pages === pages ? step : withState(step, { ...step.state, pages });
  }
  const isWasteful = fillOf(pages.content.mailbox) > 2 * fillOf(waits.mailbox) ||
    pages.content.keys.length > 2 * waits.keys.length; // (waits.PG2)
  return isWasteful || pages.count === JOURNAL_LINES_MAX ? anew() : withNewPage(step, pages, page);
}

function withNewPage(step: JobStep, earlier: Pages, page: Page): JobStep {
  const { pages, line } = withPage(earlier, page);
  const lines = { stream: pagesStream(pages), texts: [line] };
  return { ...withState(step, { ...step.state, pages }), carries: { ...step.carries, lines } };
}

/** `step`, with the whole mailbox in the head. */
function withoutPages(step: JobStep, pages: Pages | undefined): JobStep {
  if (pages === undefined) return step;
  const { pages: _, ...state } = step.state;
  const droppedJournals = [...step.carries?.droppedJournals ?? [], pagesStream(pages)];
  return { ...withState(step, state), carries: { ...step.carries, droppedJournals } };
}
