/**
 * Watch: `watch ID`: a job's changes as they come, until it is over; `watch`: those of all jobs, without end.
 *
 * Exit code: 0 when the job has completed, 1 when it ended otherwise.
 * @module
 */
import { stringifyValue } from "../../runtime/json/values.ts";
import type { JobEvent, JobHandle } from "../../sdk/typescript/client.ts";
import {
  type Answer,
  EXIT,
  type ExitCode,
  type ProgramPlan,
  readCount,
  type RunProgram,
} from "../command.ts";
import { connect, exchange, readAnswer } from "../connection.ts";
import { errorLine } from "../error_text.ts";
import type { World } from "../world.ts";

/** Above what nodes take for no wait at all, ms. */
const WAIT_TOLD_MS = 1_500;

/** Follows the job that the operand names, or all. One line per change, of JSON with `--json`. */
export const watch: RunProgram = async (plan, world) => {
  const [id] = plan.operands;
  return id === undefined ? await watchAll(plan, world) : await watchOne(id, plan, world);
};

/** Follows a job that was just submitted. Its result or error comes before the last line, which scripts read. */
export const follow: RunProgram = (plan, world) =>
  watchOne(plan.operands[0] ?? "", { ...plan, showsOutcome: true }, world);

async function watchOne(
  id: string,
  plan: ProgramPlan & { readonly showsOutcome?: true },
  world: World,
): Promise<ExitCode> {
  const stray = (["count", "state", "name", "queue"] as const)
    .find((option) => plan.values[option] !== undefined);
  if (stray !== undefined) throw new Error(`watch ID does not accept --${stray}`);
  const job = connect(plan, world).job(id);
  const over = new AbortController();
  let state = "";
  let told: Promise<void> | undefined;
  for await (const event of job.events()) {
    state = event.state;
    const hasOutcome = plan.showsOutcome && (state === "completed" || state === "failed");
    const { result, error } = hasOutcome ? await readJob(id, plan, world) : {};
    if (plan.json) {
      world.print(
        stringifyValue({
          ...event,
          ...(result !== undefined && { result }),
          ...(error != null && { error }),
        }),
      );
    } else {
      if (result != null) world.print(`result: ${stringifyValue(result)}`);
      if (state === "failed" && error != null) world.print(`error: ${errorLine(error)}`);
      world.print(lineOfOne(event));
    }
    if (state === "pending") told ??= tellWhyItWaits(job, world, over.signal);
  }
  over.abort();
  await told;
  return state === "completed" ? EXIT.done : EXIT.refused;
}

/** The exit code is the job's, also if it was deleted or its node is gone by now. */
async function readJob(id: string, plan: ProgramPlan, world: World): Promise<Answer> {
  const path = `/job/${encodeURIComponent(id)}`;
  const answer = await exchange({ ...plan, path }, world).catch(() => undefined);
  if (answer?.response.ok) return readAnswer(answer.text, plan.url);
  world.complain(`the job has ended, but its result could not be read: try orrery get ${id}`);
  return {};
}

async function watchAll(plan: ProgramPlan, world: World): Promise<ExitCode> {
  const { count, state, name, queue } = plan.values;
  let left = count === undefined
    ? Infinity
    : readCount("count", count, { fallback: 1, max: Number.MAX_SAFE_INTEGER });
  for await (const event of connect(plan, world).events()) {
    if (event.kind === "reset") {
      world.complain(`some changes were missed: ${event.detail}`);
      continue;
    }
    const { job } = event;
    const wanted = [[state, job.state], [name, job.name], [queue, job.queue]]
      .every(([asked, is]) => asked === undefined || asked === is);
    if (!wanted) continue;
    world.print(plan.json ? stringifyValue(job) : lineOfMany(job));
    if (--left <= 0) break;
  }
  return EXIT.done;
}

/** Says it to whoever still looks on when a job has not begun for a moment; its events don't. */
async function tellWhyItWaits(
  job: JobHandle<unknown, unknown>,
  world: World,
  signal: AbortSignal,
): Promise<void> {
  try {
    await world.wait(WAIT_TOLD_MS, signal);
    const { waiting } = await job.get({ signal });
    if (waiting !== null) world.complain(`waiting: ${waiting.detail}`);
  } catch {
    // The job is over, or its events tell what is wrong.
  }
}

function lineOfOne(event: JobEvent): string {
  return `${event.at}  ${event.state}  ${attemptText(event)}`;
}

function lineOfMany(event: JobEvent): string {
  const { at, jobId, state, name, queue } = event;
  return `${at}  ${state.padEnd(9)}  ${jobId}  ${name}  ${queue}  ${attemptText(event)}`;
}

function attemptText({ attempt, progress, status, fanOuts = [] }: JobEvent): string {
  return [
    `attempt ${attempt}`,
    progress !== null && `${progress} %`,
    status !== undefined && stringifyValue(status),
    ...fanOuts.map(({ name, total, completed, failed, skipped }) =>
      `${name}: ${completed + failed} of ${total} ended${skipped ? `, ${skipped} skipped` : ""}`
    ),
  ].filter(Boolean).join("  ");
}
