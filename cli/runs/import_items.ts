/**
 * ImportItems: the lines of an import that are items for lists. An item can't have an id, so the id that it gets
 * from the import becomes its idempotency key (cli.I2).
 * @module
 */
import type { AnyHandlers, BulkJob, BulkOutcome } from "../../sdk/typescript/client.ts";
import type { BatchAnswer } from "../../sdk/typescript/client/api_types.ts";
import type { ItemProblem } from "../../sdk/typescript/client/bulk.ts";
import { isOutcomeUnknown, isTransient } from "../../sdk/typescript/client/failures.ts";
import { isJobId } from "../../sdk/typescript/client/job_ids.ts";
import { writeJson } from "../../sdk/typescript/client/json_text.ts";
import type { Requester } from "../../sdk/typescript/client/requester.ts";

/** Of one request, unless one item alone is larger: below the API's limit, even if each takes three bytes. */
export const BATCH_CHARS_MAX = 250_000;

/** What became of a line. */
export type LineOutcome =
  | {
    readonly kind: "accepted";
    readonly job: {
      readonly id?: string;
      readonly deduplicated?: string | null;
      readonly warnings?: readonly string[] | undefined;
    };
  }
  | { readonly kind: "exists" }
  | { readonly kind: "refused"; readonly problem: ItemProblem }
  | { readonly kind: "unknown"; readonly id: string | null };

interface Sending {
  readonly text: string;
  /** An earlier try may have added it. */
  isInDoubt: boolean;
  outcome: LineOutcome;
}

/** Only the node knows which handlers collect, and it says so by refusing the id. */
export function isItemWithId(outcome: BulkOutcome): boolean {
  const [error, ...others] = outcome.kind === "refused" ? outcome.problem.errors ?? [] : [];
  return others.length === 0 && error?.path === "id" && error.code === "not-for-items";
}

/** Items with ids are sent after the other jobs of their request, so no later item of their handler may be among those. */
export class ItemOrder {
  /** The handlers, each with a queue, that have taken a job with an id, and so don't collect. */
  readonly #plain = new Set<string>();

  /** The first of the jobs, as far as they can be sent together; at least one. */
  firstOf(jobs: readonly BulkJob<AnyHandlers>[]): readonly BulkJob<AnyHandlers>[] {
    const withIds = new Set<string>();
    for (const [at, job] of jobs.entries()) {
      if (!(job.collect ?? !this.#plain.has(placeOf(job)))) continue;
      if (hasOwnId(job)) withIds.add(job.name);
      else if (withIds.has(job.name)) return jobs.slice(0, at);
    }
    return jobs;
  }

  /** Notes what the node's answers tell of the handlers. */
  learn(jobs: readonly BulkJob<AnyHandlers>[], outcomes: readonly BulkOutcome[]): void {
    for (const [at, job] of jobs.entries()) {
      const isTaken = ["accepted", "exists"].includes(outcomes[at]!.kind);
      if (isTaken && hasOwnId(job) && job.collect === undefined) {
        this.#plain.add(placeOf(job));
      }
    }
  }
}

/** An item may keep an id of the form that clients generate. */
function hasOwnId({ id }: BulkJob<AnyHandlers>): boolean {
  return id !== undefined && !isJobId(id);
}

function placeOf({ name, queue = "" }: BulkJob<AnyHandlers>): string {
  return `${name} ${queue}`;
}

/** Submits the items in their order. Rejects as `Requester.send` does. */
export async function submitItems(
  requester: Requester,
  items: readonly BulkJob<AnyHandlers>[],
): Promise<LineOutcome[]> {
  const all = items.map(({ id, ...job }): Sending => ({
    text: writeJson({ job, idempotencyKey: id }),
    isInDoubt: false,
    outcome: { kind: "unknown", id: null },
  }));
  for (let from = 0; from < all.length;) {
    let chars = 0;
    const end = all.findIndex(({ text }, at) =>
      at >= from && (chars += text.length) > BATCH_CHARS_MAX && at > from
    );
    let open = all.slice(from, end < 0 ? undefined : end);
    from += open.length;
    for (let tries = 1; open.length > 0 && tries <= requester.attempts; tries++) {
      if (tries > 1) await requester.wait(requester.backoffMs(tries), undefined);
      const left = await submitOnce(requester, open);
      // Under a rate limit, each try gets only some of them through.
      if (left.length < open.length) tries = 1;
      open = left;
    }
  }
  return all.map(({ outcome }) => outcome);
}

/** Returns those that another try may get through. */
async function submitOnce(requester: Requester, items: readonly Sending[]): Promise<Sending[]> {
  const { body, doubtful } = await requester.send<BatchAnswer>({
    method: "POST",
    path: "/jobs/batch",
    text: `{"submissions":[${items.map(({ text }) => text).join()}]}`,
    repeatable: true,
  });
  return items.filter((item, at) => {
    const { status, problem, warnings } = body.outcomes[at]!;
    item.isInDoubt ||= doubtful || isOutcomeUnknown(status);
    if (problem === undefined) {
      const isOld = status === 200 && !item.isInDoubt;
      item.outcome = isOld ? { kind: "exists" } : { kind: "accepted", job: { warnings } };
    } else if (item.isInDoubt && isTransient(status)) item.outcome = { kind: "unknown", id: null };
    else item.outcome = { kind: "refused", problem };
    return isTransient(status);
  });
}
