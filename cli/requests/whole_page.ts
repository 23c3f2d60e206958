/**
 * WholePage: a list of jobs that goes on until it is full. With a filter that has no index, single answers may be empty.
 * @module
 */
import { RefusedError } from "../../sdk/typescript/client.ts";
import { problemOf } from "../../sdk/typescript/client/failures.ts";
import { type Answer, EXIT, type ExitCode, type RequestPlan } from "../command.ts";
import { exchange, readAnswer } from "../connection.ts";
import { hiddenValuesNotes } from "../hidden_values.ts";
import { Progress } from "../progress.ts";
import type { World } from "../world.ts";

/** As in the API. */
const LIMIT_DEFAULT = 50;

/** Prints what one answer with all of these jobs would. Rejects as the client does. */
export async function sendForWholePage(plan: RequestPlan, world: World): Promise<ExitCode> {
  const query = new URLSearchParams(plan.path.split("?")[1]);
  const limit = Number(query.get("limit") ?? LIMIT_DEFAULT);
  const progress = new Progress(world);
  const jobs: unknown[] = [];
  let page: Answer = {};
  do {
    const { response, text } = await exchange({ ...plan, path: `/jobs?${query}` }, world);
    if (!response.ok) throw new RefusedError(problemOf(response, text));
    const answer = readAnswer(text, plan.url);
    jobs.push(...answer.jobs as unknown[]);
    page = { ...answer, ...page, jobs, cursor: answer.cursor };
    query.set("cursor", String(answer.cursor));
    query.set("limit", String(limit - jobs.length));
    progress.show({ done: 0, total: null, note: `searching: ${jobs.length} found` });
  } while (page.cursor !== null && jobs.length < limit);
  progress.end();
  const shown = plan.json ? JSON.stringify(page) : plan.show(page);
  if (shown !== "") world.print(shown);
  for (const note of plan.json ? [] : hiddenValuesNotes(page)) world.complain(note);
  return EXIT.done;
}
