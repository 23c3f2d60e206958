/**
 * ScheduleFile: the schedules that a file says: one, an array of them, or what the API tells of them.
 *
 * Intuition: what `schedule get --json` and `schedules --json` print is a file like any other: what the API adds to a
 * schedule is left out, but that it is paused.
 * @module
 */
import { parseAsWritten } from "../../runtime/json/numbers.ts";
import type { Document } from "../../sdk/typescript/client.ts";
import { itemsOfPage, scheduleRequestOf, WITHOUT_VALUES } from "./exported.ts";
import { FileError, orFileError } from "./file_error.ts";
import { refuseCrontab, refuseOtherYaml } from "./other_formats.ts";
import { readYaml } from "./yaml.ts";

/** The endings of such files. */
export const SCHEDULE_FILE = /\.(json|ya?ml)$/i;

/** A schedule that was asked for. */
export interface FileSchedule {
  readonly id: string;
  readonly spec: Document;
  /** Its state when it was exported; undefined: it is no export. */
  readonly state: unknown;
  /** It was when it was exported; why, for people. */
  readonly paused: { readonly note: string | null } | null;
}

/** The schedules of `text`. Rejects with a {@link FileError}. */
export async function schedulesOf(path: string, text: string): Promise<readonly FileSchedule[]> {
  refuseCrontab(text);
  refuseOtherYaml(text);
  const values = await valuesOf(path, text);
  if (values.length === 0) throw new FileError("has no schedule");
  const found = values.flat().flatMap((value) => itemsOfPage(value, "schedules"));
  return found.map((value, at) => {
    const which = found.length > 1 ? `schedule ${at + 1} ` : "";
    if (typeof value !== "object" || value === null || Array.isArray(value)) {
      throw new FileError(`${which}is not an object`);
    }
    const { state, pauseNote, valuesHidden } = value as Document;
    if (valuesHidden) throw new FileError(which + WITHOUT_VALUES);
    const { id, ...spec } = scheduleRequestOf(value as Document);
    if (typeof id !== "string" || id === "") throw new FileError(`${which}has no id`);
    const note = typeof pauseNote === "string" ? pauseNote : null;
    return { id, spec, state, paused: state === "paused" ? { note } : null };
  });
}

/** JSON is JSON, whatever its file is called: YAML would doubt some of it. */
async function valuesOf(path: string, text: string): Promise<readonly unknown[]> {
  const isYaml = /\.ya?ml$/i.test(path) || (!/\.json$/i.test(path) && !/^\s*[{[]/.test(text));
  try {
    if (!isYaml || /^\s*[{[]/.test(text)) {
      return [orFileError("is not JSON", () => parseAsWritten(text))];
    }
  } catch (error) {
    if (!isYaml) throw error;
  }
  return await readYaml(text);
}
