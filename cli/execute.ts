/**
 * Execute: does what the arguments ask for, and tells the exit code.
 *
 * Invariants: cli.X1. stdout gets what was asked for and nothing else; what went wrong goes to stderr, but for a
 * refusal with `--json`, which is an answer. cli.X2. No key is ever shown.
 * @module
 */
import { certificateAdvice } from "../runtime/certificate_advice.ts";
import { compatRefusal } from "../runtime/environment_driver.ts";
import { type ProblemDocument, RefusedError, UnreachableError } from "../sdk/typescript/client.ts";
import { isTransient, problemOf, withoutPassword } from "../sdk/typescript/client/failures.ts";
import { didYouMean } from "./arguments/suggestions.ts";
import { EXIT, type ExitCode, type ProgramPlan, type RequestPlan } from "./command.ts";
import { helpText, planCommand, shortHelpText } from "./commands.ts";
import { exchange, readAnswer, URL_DEFAULT } from "./connection.ts";
import { PROGRAM } from "./help.ts";
import { hiddenValuesNotes } from "./hidden_values.ts";
import { proxyNote } from "./proxy_note.ts";
import type { World } from "./world.ts";

/** Shown with `--version`. */
export interface ProgramInfo {
  readonly version: string;
}

/** Runs the command that `args` are. */
export async function execute(
  args: readonly string[],
  world: World,
  { version }: ProgramInfo,
): Promise<ExitCode> {
  const plan = planCommand(args, world.env("ORRERY_URL") || URL_DEFAULT, world.readText);
  const refusal = compatRefusal(world.env);
  if (refusal !== undefined && (plan.kind === "plan" || plan.kind === "program")) {
    world.complain(refusal);
    return EXIT.usage;
  }
  if ("notes" in plan) tell(plan.notes, plan, world);
  switch (plan.kind) {
    case "plan":
      return await guarded(() => (plan.send ?? send)(plan, world), plan, world);
    case "program":
      return await guarded(() => plan.run(plan, world), plan, world);
    case "version":
      world.print(version);
      return EXIT.done;
    case "usage":
      break;
  }
  if (plan.problem === null) {
    world.print(plan.isShort ? shortHelpText() : helpText(plan.command));
    return EXIT.done;
  }
  const command = plan.command === null ? "" : `${plan.command} `;
  world.complain(`${plan.problem}\nRun ${PROGRAM} ${command}--help for usage.`);
  return EXIT.usage;
}

/** Sends the request and shows its answer; then whatever goes on from there. */
async function send(plan: RequestPlan, world: World): Promise<ExitCode> {
  await plan.check?.(plan, world);
  const { response, text } = await exchange(plan, world);
  if (!response.ok) throw new RefusedError(problemOf(response, text));
  if (response.status === 204) {
    world.print(plan.json ? "{}" : "deleted a record that could not be read");
    return EXIT.done;
  }
  const answer = readAnswer(text, plan.url);
  const shown = plan.json ? text.trimEnd() : plan.show(answer);
  if (shown !== "") world.print(shown);
  if (Array.isArray(answer["warnings"])) tell(answer["warnings"], plan, world);
  tell([...hiddenValuesNotes(answer), ...plan.remarks?.(answer) ?? []], plan, world);
  if (plan.failed?.(answer)) return EXIT.refused;
  const next = plan.next?.(answer);
  return next === undefined ? EXIT.done : await next.run(next, world);
}

/** What may surprise; with `--json` the answer has it. */
function tell(texts: readonly string[], { json }: Pick<RequestPlan, "json">, world: World): void {
  for (const text of json ? [] : texts) world.complain(text);
}

/** What a failure becomes: words, and a code. */
async function guarded(
  run: () => Promise<ExitCode>,
  plan: RequestPlan | ProgramPlan,
  world: World,
): Promise<ExitCode> {
  const { json, url } = plan;
  try {
    return await run();
  } catch (error) {
    if (error instanceof RefusedError) {
      const isOfNode = error.problem.type?.startsWith("urn:orrery:");
      const note = isOfNode ? "" : proxyNote(url, world);
      if (json) world.print(JSON.stringify(error.problem));
      else world.complain(refusalText(error.problem) + choiceHint(error.problem, plan) + note);
      return isTransient(error.status) ? EXIT.unreachable : EXIT.refused;
    }
    if (error instanceof UnreachableError) {
      const why = reasonOf(error.cause);
      const advice = certificateAdvice(why, "DENO_CERT");
      const hint = advice !== undefined
        ? `${advice[0]?.toUpperCase()}${advice.slice(1)}.`
        : "Is a node running there? Use --url or ORRERY_URL to choose another address.";
      const failed = url.includes(",") ? error.url : url;
      world.complain(
        withoutPassword(`cannot reach ${failed}: ${why}\n${hint}`) + proxyNote(failed, world),
      );
      return EXIT.unreachable;
    }
    world.complain(error instanceof Error ? error.message : String(error));
    return EXIT.usage;
  } finally {
    world.status?.("");
  }
}

/** `fetch` says only "fetch failed": why is in its cause, behind the URL. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error
    ? reasonOf(error.cause)
    : error.message.replace(/^error sending request.*?client error \(\w+\): /, "");
}

/** Of a value in the query that is none of those that the refusal lists. */
function choiceHint({ errors = [] }: ProblemDocument, plan: RequestPlan | ProgramPlan): string {
  const query = new URLSearchParams(plan.kind === "plan" ? plan.path.split("?")[1] : "");
  return errors.map(({ path, message, choices }) => {
    // A field that also takes other values has its choices only in the message.
    choices ??= /^must be (?:one of )?(.*)/.exec(message)?.[1]?.split(/, | or /);
    return query.has(path) ? didYouMean(query.get(path)!, choices ?? []) : "";
  }).join("");
}

function refusalText({ status, title, detail, errors }: ProblemDocument): string {
  // The detail may repeat the first one.
  const fields = (errors ?? []).map(({ path, message }) => `${path || "body"}: ${message}`)
    .filter((field) => !detail?.includes(field)).map((field) => `\n  ${field}`);
  const hint = status === 401
    ? "\nProvide an API key with --key-file FILE, $ORRERY_KEY or $ORRERY_KEY_FILE."
    : "";
  return `${status} ${title}: ${detail ?? ""}${fields.join("")}${hint}`;
}
