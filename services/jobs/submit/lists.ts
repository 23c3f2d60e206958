/**
 * Lists: how a list of submissions goes through the layers between a request and the store.
 *
 * Intuition: a layer looks at each submission, and passes those that it has nothing against on to the next layer, again
 * as a list. A submission that is refused, or must wait for something, leaves the list and holds up no other.
 *
 * Invariants: submit.L1. Each submission is answered exactly once, as soon as its own result is known.
 * submit.L2. Those that stay in the list keep their order.
 * @module
 */
import { errorOf } from "../../../runtime/fault.ts";
import type { Submission, SubmitAnswer, SubmitOutcome } from "../service.ts";

/** Takes a list of submissions, or of what a layer has made of them. Never throws. */
export type SubmitAll<Item = Submission> = (items: readonly Item[], answer: SubmitAnswer) => void;

/**
 * A layer before `next`. `step` returns what is passed on for an item, or else a promise of its outcome, or it throws
 * the item's error.
 */
export function layer<Item, Passed>(
  step: (item: Item) => Passed | Promise<SubmitOutcome>,
  next: SubmitAll<Passed>,
): SubmitAll<Item> {
  return (items, answer) => {
    const passed: Passed[] = [];
    // Where those that are passed on stand in `items`; undefined while each stands where it stood.
    let places: number[] | undefined;
    for (let at = 0; at < items.length; at++) {
      try {
        const result = step(items[at]!);
        if (result instanceof Promise) answerWith(result, at, answer);
        else {
          if (passed.length < at) (places ??= [...passed.keys()]).push(at);
          passed.push(result);
        }
      } catch (error) {
        answer(at, errorOf(error));
      }
    }
    next(passed, places === undefined ? answer : answeringAt(places, answer));
  };
}

function answeringAt(places: readonly number[], answer: SubmitAnswer): SubmitAnswer {
  return (at, result) => answer(places[at]!, result);
}

/** Answers the submission at `at` when `outcome` settles. */
export function answerWith(
  outcome: Promise<SubmitOutcome>,
  at: number,
  answer: SubmitAnswer,
): void {
  outcome.then((known) => answer(at, known), (error) => answer(at, errorOf(error)));
}

/** Submits a list of one, and rejects with its error. */
export function submitOne<Item>(
  service: { readonly submitAll: SubmitAll<Item> },
  item: NoInfer<Item>,
): Promise<SubmitOutcome> {
  return new Promise((resolve, reject) =>
    service.submitAll(
      [item],
      (_, result) => result instanceof Error ? reject(result) : resolve(result),
    )
  );
}
