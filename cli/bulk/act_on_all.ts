/**
 * ActOnAll: runs a command on many jobs to its end. In a terminal, it asks first if something can't be taken back.
 *
 * Invariant: cli.B1. A command that doesn't reach its end says how far it got, and doesn't exit with 0.
 * @module
 */
import { RefusedError } from "../../sdk/typescript/client.ts";
import { NO_COUNTS } from "../../sdk/typescript/client/action_counts.ts";
import type { JobActionAnswer } from "../../sdk/typescript/client/api_types.ts";
import { wasNotSent } from "../../sdk/typescript/client/retry_age.ts";
import type { JobCommand } from "../../sdk/typescript/client/matching.ts";
import type { JobFilter } from "../../sdk/typescript/client/requests.ts";
import { EXIT, type ExitCode, type GlobalArguments } from "../command.ts";
import { connect } from "../connection.ts";
import { Progress } from "../progress.ts";
import { pageText } from "../table.ts";
import type { World } from "../world.ts";
import { countsLine, countsText, many, otherJobsLines, previewText, undoCount } from "./report.ts";

/** How long an interrupted command waits for the answer to its last request. */
const LAST_ANSWER_MS = 5_000;
/** The jobs of one request. */
const PAGE_MAX = 500;

export interface BulkAction {
  readonly command: JobCommand;
  /** With `limit` or `cursor`, there is only one request. */
  readonly body: JobFilter;
  /** Don't ask. */
  readonly yes: boolean | undefined;
  /** All jobs of the filter should take the command, so a refusal is a failure. */
  readonly expectsAll: boolean;
}

/** Does it, printing included. Rejects as the client does. */
export async function actOnAll(
  action: BulkAction,
  plan: GlobalArguments,
  world: World,
): Promise<ExitCode> {
  const { body } = action;
  const run: RunWith = (more, total = null) =>
    new Run({ ...action, body: { ...body, ...more } }, { plan, world, total }).toEnd();
  const asks = world.confirm !== null && !(plan.json || action.yes || body.dryRun);
  const warn = warnerOf(world);
  let answer = asks ? await agreedDryRun(action, { run, world, warn }) : await run({});
  if (asks && answer !== null && answer.matched > 0) {
    const { matched, spared = 0, asOf } = answer;
    const limit = isOnePage(body) && !body.ids
      ? Math.min(matched + spared, body.limit ?? PAGE_MAX)
      : undefined;
    answer = await run({ asOf, limit }, matched);
  }
  if (answer === null) return EXIT.refused;
  const text = body.dryRun ? textOf(action, answer) : countsText(answer, body);
  world.print(plan.json ? JSON.stringify(answer) : pageText(text, answer.cursor));
  if (!plan.json) warn(answer);
  return body.dryRun || isSuccess(answer, action) ? EXIT.done : EXIT.refused;
}

type RunWith = (more: JobFilter, total?: number | null) => Promise<JobActionAnswer | null>;

/** Null: the user has said no, or interrupted it. */
async function agreedDryRun(
  action: BulkAction,
  { run, world, warn }: {
    readonly run: RunWith;
    readonly world: World;
    readonly warn: (answer: JobActionAnswer) => void;
  },
): Promise<JobActionAnswer | null> {
  let agreed: JobActionAnswer | undefined;
  while (true) {
    const answer = await run({ dryRun: true, ...(agreed && { asOf: agreed.asOf }) });
    if (answer === null) return null;
    const question = questionOf(action, answer);
    if (question === null || agreed && answer.preview!.total <= agreed.preview!.total) {
      return answer;
    }
    if (agreed) world.complain("More jobs match now.");
    world.complain(textOf(action, answer));
    warn(answer);
    if (!world.confirm!(question)) {
      world.complain("Nothing was changed.");
      return null;
    }
    // `asOf` fixes the finished jobs, but unfinished ones may have come to match during the question.
    if (action.command !== "cancel") return answer;
    agreed = answer;
  }
}

/** Returns the function that prints the warnings of an answer, unless an earlier one had them. */
function warnerOf(world: World): (answer: JobActionAnswer) => void {
  const told = new Set<string>();
  return ({ warnings = [] }) => {
    for (const text of warnings) {
      if (!told.has(text)) world.complain(`warning: ${text}`);
      told.add(text);
    }
  };
}

function isOnePage({ limit, cursor }: JobFilter): boolean {
  return (limit ?? cursor) !== undefined;
}

function textOf({ command, body }: BulkAction, dryRun: JobActionAnswer): string {
  const verb = command === "purge" ? "permanently delete" : command === "run" ? "start" : command;
  const text = [
    countsText(dryRun, body),
    previewText(verb, dryRun.preview!),
    ...otherJobsLines(dryRun),
  ].join("\n");
  if (!body.resumeFlow || !dryRun.flowJobs) return text;
  const once = body.fromStart || body.fromStep
    ? ""
    : " One that was already retried doesn't run again.";
  return `${text}\nIt would resume the flows of ${many(dryRun.flowJobs, "job")}.${once}`;
}

/** Null: nothing is deleted, undone or repeated, and no other job is affected. */
function questionOf({ command, body }: BulkAction, dryRun: JobActionAnswer): string | null {
  const preview = dryRun.preview!;
  const { total, states, undos, parents } = preview;
  const jobs = many(total, "job");
  if (preview.rerun?.length) return `Rerun ${jobs} from that step?`;
  if (body.resumeFlow && dryRun.flowJobs) return `Retry ${jobs}, and resume their flows?`;
  const { cancels } = dryRun;
  const also = cancels ? `, and cancel ${many(cancels.length, "dependent job")}` : "";
  const below = dryRun.descendants?.total;
  if (below) return `Permanently delete ${jobs} and ${many(below, "descendant")}${also}?`;
  if (command === "purge" && total > 0) return `Permanently delete ${jobs}${also}?`;
  if (undos.length > 0) return `Cancel ${jobs} and run ${many(undoCount(preview), "undo")}${also}?`;
  if (parents.length > 0) {
    return `Cancel ${jobs}, which may fail ${many(parents.length, "parent job")}${also}?`;
  }
  if (cancels) return `Cancel ${jobs}${also}?`;
  const repeated = states.filter(({ state }) => state === "completed" || state === "cancelled")
    .map(({ state, count }) => `${count} ${state}`);
  return repeated.length === 0 ? null : `Run ${jobs} again, including ${repeated.join(" and ")}?`;
}

function isSuccess(answer: JobActionAnswer, { body, expectsAll }: BulkAction): boolean {
  const { done, refused, alreadyRerun = 0, withoutStep = 0, outsidePeriod = 0 } = answer;
  const right = done + alreadyRerun + outsidePeriod + (answer.withoutFailedItems ?? 0);
  if (body.descendants && refused > 0) return false;
  if (body.ids) return right === new Set(body.ids).size;
  // If no job has the step, its name is probably wrong.
  if (body.fromStep) return refused === 0 && (right > 0 || withoutStep === 0);
  return expectsAll ? refused === 0 : !answer.refusals?.some(({ unanswered }) => unanswered);
}

interface RunParts {
  readonly plan: GlobalArguments;
  readonly world: World;
  /** The number of jobs that will match; null: unknown. */
  readonly total: number | null;
}

/** The requests of one pass over the jobs. */
class Run {
  #sum: JobActionAnswer | undefined;
  #asOf: string;
  #isInterrupted = false;

  constructor(private readonly action: BulkAction, private readonly parts: RunParts) {
    this.#asOf = String(action.body.asOf ?? new Date(parts.world.wallMs()).toISOString());
  }

  /** Null: it was interrupted (cli.B1). */
  async toEnd(): Promise<JobActionAnswer | null> {
    const { world } = this.parts;
    const over = new AbortController();
    const gaveUp = world.interrupted(over.signal).then(() => {
      this.#isInterrupted = true;
      return world.wait(LAST_ANSWER_MS, over.signal);
    }).then(() => "unanswered" as const);
    try {
      const end = await Promise.race([this.#pages(), gaveUp]).finally(() => world.status?.(""));
      if (end !== "complete") this.#sayHowFar({ isInDoubt: end === "unanswered" });
      else if (this.#sum!.refusals?.some(({ unanswered }) => unanswered)) this.#sayHowToGoOn();
      return end === "complete" ? this.#sum! : null;
    } catch (error) {
      const isInDoubt = error instanceof RefusedError
        ? error.status >= 500 && error.status !== 503
        : error instanceof Error && error.cause !== undefined && !wasNotSent(error.cause);
      if (isInDoubt || this.#sum !== undefined) {
        this.#sayHowFar({ isInDoubt });
        world.complain("What happened to the last request:");
      }
      throw error;
    } finally {
      over.abort();
    }
  }

  async #pages(): Promise<"complete" | "stopped"> {
    const { command, body } = this.action;
    const { plan, world, total } = this.parts;
    const progress = new Progress(world);
    for await (const sum of connect(plan, world).matching(body).progress(command)) {
      this.#sum = sum;
      this.#asOf = sum.asOf ?? this.#asOf;
      const isLast = sum.cursor === null || isOnePage(body);
      // The action itself may follow a dry run.
      if (this.#isInterrupted && (!isLast || body.dryRun)) return "stopped";
      if (isLast) break;
      const note = body.dryRun
        ? `counting: ${sum.matched + (sum.descendants?.total ?? 0)} so far`
        : countsLine(sum);
      progress.show({ done: sum.matched, total, note });
    }
    return "complete";
  }

  #sayHowFar({ isInDoubt }: { readonly isInDoubt: boolean }): void {
    const { complain } = this.parts.world;
    if (this.action.body.dryRun) return complain("Stopped while counting. Nothing was changed.");
    complain(`Stopped before the end: ${countsText(this.#sum ?? NO_COUNTS, this.action.body)}`);
    if (isInDoubt) {
      const more = this.action.body.descendants ? "more" : `up to ${PAGE_MAX} more`;
      complain(`The last request got no answer, and may have changed ${more}.`);
    }
    this.#sayHowToGoOn();
  }

  #sayHowToGoOn(): void {
    const once = this.action.body.fromStep
      ? ": it leaves alone the jobs that have had this rerun"
      : ` with --as-of ${this.#asOf}, so that no job is retried twice`;
    this.parts.world.complain(
      `For the rest, run the command again${
        ["retry", "run"].includes(this.action.command) ? once : ""
      }.`,
    );
  }
}
