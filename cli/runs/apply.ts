/**
 * Apply: `apply FILE…`: schedules kept as files are made so on the cluster.
 *
 * Intuition: a file holds what `POST /schedule` takes, with an id, as JSON or YAML (import/schedule_file.ts). A folder
 * stands for its JSON files: beside them may lie what they were made from, or what is no schedule; one without any stands
 * for its YAML files. Every schedule is PUT, which may be repeated as often as one likes; schedules that no file names stay.
 *
 * Invariants: cli.P1. All files are read and checked for ids before the first schedule is sent.
 * @module
 */
import {
  type AnyHandlers,
  type Client,
  type Document,
  RefusedError,
} from "../../sdk/typescript/client.ts";
import { isTransient } from "../../sdk/typescript/client/failures.ts";
import { stringifyValue } from "../../runtime/json/values.ts";
import { EXIT, type RunProgram } from "../command.ts";
import { connect } from "../connection.ts";
import { requestFields } from "../../services/import/exported.ts";
import { FileError } from "../../services/import/file_error.ts";
import {
  type FileSchedule,
  SCHEDULE_FILE,
  schedulesOf,
} from "../../services/import/schedule_file.ts";
import { table } from "../table.ts";
import type { World } from "../world.ts";

/** What became of one schedule. */
interface Applied {
  readonly id: string;
  readonly outcome: "created" | "changed" | "unchanged" | "refused" | "would be put";
  readonly nextAt: string | null;
  readonly why: string;
  readonly warnings?: readonly string[];
}

/** Puts the schedules of the files that the operands name. */
export const apply: RunProgram = async (plan, world) => {
  const specs: FileSchedule[] = [];
  for (const path of plan.operands.flatMap((path) => filesOf(path, world))) {
    specs.push(...await readSchedules(path, world));
  }
  refuseTwins(specs);
  const client = connect(plan, world);
  const applied: Applied[] = [];
  for (const spec of specs) {
    const one = plan.values["dry-run"] === true
      ? await previewed(client, spec)
      : await put(client, spec);
    applied.push(one);
  }
  for (const { id, warnings = [] } of plan.json ? [] : applied) {
    for (const warning of warnings) world.complain(`${id}: ${warning}`);
  }
  const rows = applied.map(({ id, outcome, nextAt, why }) => [id, outcome, nextAt ?? "-", why]);
  world.print(
    plan.json ? JSON.stringify({ schedules: applied }) : table(rows, ["ID", "OUTCOME", "NEXT", ""]),
  );
  return applied.some(({ outcome }) => outcome === "refused") ? EXIT.refused : EXIT.done;
};

function filesOf(path: string, world: World): readonly string[] {
  const files = world.filesIn(path);
  if (files === undefined) return [path];
  const possible = files.filter((file) => SCHEDULE_FILE.test(file.path));
  if (possible.length === 0) throw new Error(`${path} has no .json, .yaml or .yml files`);
  const json = possible.filter(({ path, isLink }) => !isLink && path.endsWith(".json"));
  const taken = json.length === 0 ? possible : json;
  for (const other of possible.filter((file) => !taken.includes(file))) {
    world.complain(
      `${other.path} was skipped: ${path} selects only its .json files; pass this file explicitly`,
    );
  }
  return taken.map((file) => file.path);
}

async function readSchedules(path: string, world: World): Promise<readonly FileSchedule[]> {
  try {
    return await schedulesOf(path, world.readText(path));
  } catch (error) {
    throw error instanceof FileError ? new Error(`${path}: ${error.message}`) : error;
  }
}

function refuseTwins(specs: readonly FileSchedule[]): void {
  const ids = specs.map(({ id }) => id);
  const twin = ids.find((id, at) => ids.indexOf(id) !== at);
  if (twin !== undefined) throw new Error(`${twin} is defined twice in the files`);
}

async function put(
  client: Client<AnyHandlers>,
  file: FileSchedule,
): Promise<Applied> {
  const { id, spec, paused } = file;
  try {
    const before = await storedSchedule(client, id);
    const made = await client.schedules.put(id, spec);
    if (before === undefined && paused !== null) {
      return { ...await pauseCreated(client, id, paused.note), ...warningsOf(made) };
    }
    const same = before !== undefined && asked(before) === asked(made);
    const outcome = before === undefined ? "created" : same ? "unchanged" : "changed";
    return {
      id,
      outcome,
      nextAt: made.nextAt,
      why: "",
      ...warningsOf(made, pauseWarning(file, made)),
    };
  } catch (error) {
    return refused(id, error);
  }
}

/** Repeating the command would find the schedule and leave it running, so even a passing failure is a refusal. */
async function pauseCreated(
  client: Client<AnyHandlers>,
  id: string,
  note: string | null,
): Promise<Applied> {
  try {
    const { nextAt } = await client.schedules.pause(id, note ?? undefined);
    return { id, outcome: "created", nextAt, why: "" };
  } catch (error) {
    const why = `it was created, but may not be paused, so pause it yourself: ${
      (error as Error).message
    }`;
    return { id, outcome: "refused", nextAt: null, why };
  }
}

function warningsOf({ warnings }: Document, more?: string): Pick<Applied, "warnings"> {
  const given = warnings as readonly string[] | undefined;
  if (more !== undefined) return { warnings: [...given ?? [], more] };
  return given === undefined ? {} : { warnings: given };
}

/** Pauses belong to whoever operates the cluster, so a file changes none. */
function pauseWarning({ id, state }: FileSchedule, stored: Document = {}): string | undefined {
  const states = [state, stored["state"]];
  if (!states.includes("paused") || !states.includes("active")) return undefined;
  return `state: it is ${state} in the file, but stays ${stored["state"]}: to change that, run ` +
    `orrery schedule ${state === "paused" ? "pause" : "resume"} ${id}`;
}

/** What putting it would do. */
async function previewed(
  client: Client<AnyHandlers>,
  file: FileSchedule,
): Promise<Applied> {
  const { id, spec } = file;
  try {
    const answer = await client.schedules.preview({ id, ...spec });
    const stored = answer.change === "created" ? undefined : await storedSchedule(client, id);
    const told = { why: "", ...warningsOf(answer, pauseWarning(file, stored)) };
    if (answer.change === "unchanged") {
      const nextAt = stored?.["nextAt"] as string | undefined ?? null;
      return { id, outcome: "unchanged", nextAt, ...told };
    }
    const nextAt = answer.next.find(({ fires }) => fires)?.at ?? null;
    return { id, outcome: "would be put", nextAt, ...told };
  } catch (error) {
    return refused(id, error);
  }
}

/** A refusal of one schedule stops no other; that nothing answers stops all. */
function refused(id: string, error: unknown): Applied {
  if (!(error instanceof RefusedError) || error.status === 401 || isTransient(error.status)) {
    throw error;
  }
  const { detail, errors } = error.problem;
  const fields = (errors ?? []).map(({ path, message }) => `${path}: ${message}`);
  const why = fields.length === 0 ? detail : fields.join("; ");
  return { id, outcome: "refused", nextAt: null, why };
}

/** The schedule, if there is one. */
export async function storedSchedule(
  client: Client<AnyHandlers>,
  id: string,
): Promise<Document | undefined> {
  try {
    return await client.schedules.get(id);
  } catch (error) {
    if (error instanceof RefusedError && error.status === 404) return undefined;
    throw error;
  }
}

/** The part of a schedule that was asked for, to compare. */
function asked(schedule: Document): string {
  return stringifyValue(requestFields(schedule));
}
