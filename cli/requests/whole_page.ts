/**
 * WholePage: a list of jobs that goes on until it is full. With a filter that has no index, single answers may be empty,
 * and none has more than the API's largest page.
 * @module
 */
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import { RefusedError } from "../../sdk/typescript/client.ts";
import { problemOf } from "../../sdk/typescript/client/failures.ts";
import { type Answer, EXIT, type ExitCode, type RequestPlan } from "../command.ts";
import { exchange, readAnswer } from "../connection.ts";
import { hiddenValuesNotes } from "../hidden_values.ts";
import { Progress } from "../progress.ts";
import type { World } from "../world.ts";

/** As in the API. */
const LIMIT_DEFAULT = 50;
/** The list is printed as one text, which `orrery import` can still read with a further answer in it. */
const CHARS_MAX = 128 * 1024 * 1024;

/** Prints what one answer with all of these jobs would. Rejects as the client does. */
export async function sendForWholePage(plan: RequestPlan, world: World): Promise<ExitCode> {
  const query = new URLSearchParams(plan.path.split("?")[1]);
  const limit = Number(query.get("limit") ?? LIMIT_DEFAULT);
  const progress = new Progress(world);
  const jobs: unknown[] = [];
  let page: Answer = {};
  let chars = 0;
  do {
    const left = limit - jobs.length;
    // The node refuses a first limit that is no count, in its own words.
    if (Number.isInteger(left) && left > FIND_LIMIT_MAX) query.set("limit", String(FIND_LIMIT_MAX));
    else if (jobs.length > 0) query.set("limit", String(left));
    const { response, text } = await exchange({ ...plan, path: `/jobs?${query}` }, world);
    if (!response.ok) throw new RefusedError(problemOf(response, text));
    const answer = readAnswer(text, plan.url);
    jobs.push(...answer.jobs as unknown[]);
    page = { ...answer, ...page, jobs, cursor: answer.cursor };
    query.set("cursor", String(answer.cursor));
    chars += text.length;
    progress.show({ done: 0, total: null, note: `searching: ${jobs.length} found` });
  } while (page.cursor !== null && jobs.length < limit && chars < CHARS_MAX);
  progress.end();
  const shown = plan.json ? JSON.stringify(page) : plan.show(page);
  if (shown !== "") world.print(shown);
  for (const note of plan.json ? [] : hiddenValuesNotes(page)) world.complain(note);
  if (page.cursor === null || jobs.length >= limit) return EXIT.done;
  world.complain(
    `the list has stopped after ${jobs.length} jobs, because it is too large for one output: ` +
      `for the rest, add --cursor ${page.cursor}`,
  );
  return EXIT.refused;
}
