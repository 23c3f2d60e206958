/**
 * FileRequest: a file that is sent to be read, and what is found in it.
 * @module
 */
import { eventFilterShape } from "../../config/event_filter.ts";
import { z } from "../../deps.ts";
import { STARTED_CHOICES } from "../../services/import/started_jobs.ts";
import { userDefinedName } from "../schemas/fields.ts";

/** Bytes of one file: it is read whole, and its jobs are one answer. */
export const FILE_BYTES_MAX = 4 * 1024 * 1024;
/** Lines of a file of jobs, and its jobs. */
export const FILE_LINES_MAX = 50_000;
/** What to do with a file beyond a limit. */
export const LARGER_FILES = "split it, or use orrery import, which takes larger files";

const content = z.string()
  .max(Math.ceil(FILE_BYTES_MAX / 3) * 4, `is larger than 4 MiB: ${LARGER_FILES}`)
  .meta({ description: "The file's bytes, at most 4 MiB, in base64." });
const title = z.string().min(1).max(1_000);

/** The body of `POST /files/jobs`. All but `content` and `started` is for tables, as in `orrery import`. */
export const jobFileSchema = z.strictObject({
  content,
  name: userDefinedName.optional().meta({ description: "The handler for all rows." }),
  sheet: title.optional().meta({ description: "The sheet to read, if the workbook has several." }),
  timezone: title.optional().meta({ description: "The time zone for times that have none." }),
  decimal: z.enum([".", ","], "must be . or ,").optional(),
  texts: z.array(title).max(1_000).optional()
    .meta({ description: "Columns to always treat as text." }),
  fields: z.record(title, title).optional()
    .meta({ description: "Maps column titles to job fields; `-` skips a column." }),
  started: z.enum(STARTED_CHOICES, "must be skip or restart").optional().meta({
    description: "Exported jobs that have started are left out, or repeat their finished steps. " +
      "Without this field, a file that has one is refused.",
  }),
}).meta({ id: "JobFile" });

/** What a file of jobs holds. */
export const jobFileResponseSchema = z.strictObject({
  columns: z.array(z.strictObject({
    column: z.string(),
    field: z.string(),
    type: z.string(),
    first: z.unknown().optional().meta({
      description: "The value read from the column's first non-empty cell.",
    }),
  })),
  jobs: z.array(
    z.strictObject({
      line: z.int(),
      job: z.record(z.string(), z.unknown()),
      rowKey: z.string().optional().meta({
        description: "Stands for the row in `POST /jobs/preview`, whatever the other rows are.",
      }),
      digest: z.string().meta({
        description:
          "A key for building the job's id. It is unique in the file and does not depend on " +
          "the line number, but changes with the type of a column.",
      }),
    }),
  )
    .meta({ description: "The valid jobs, in the format of `POST /jobs`." }),
  errors: z.array(z.strictObject({ line: z.int(), why: z.string() })),
  warnings: z.array(z.string()),
  sheets: z.array(z.string()).optional()
    .meta({ description: "The workbook's non-empty sheets." }),
}).meta({ id: "JobFileRead" });

/** The body of `POST /files/calendar`. */
export const calendarFileSchema = z.strictObject({
  content,
  fileName: title.meta({ description: "Ends in .ics, .json, .csv or .txt." }),
  ...eventFilterShape,
  preview: z.boolean().optional().meta({
    description: "If true and the selected events give no dates, return `problem` and the events " +
      "instead of 400.",
  }),
}).meta({ id: "CalendarFile" });

/** What a calendar file holds. */
export const calendarFileResponseSchema = z.strictObject({
  dates: z.array(z.string()),
  events: z.array(z.strictObject({
    start: z.string(),
    summary: z.string(),
    categories: z.array(z.string()),
    location: z.string(),
    description: z.string(),
    chosen: z.boolean(),
  })).optional().meta({ description: "With `preview`: all events of an .ics file." }),
  problem: z.string().optional().meta({ description: "With `preview`: why there are no dates." }),
}).meta({ id: "CalendarFileRead" });

/** A file, and what it should be. */
export type FileRequest =
  | { readonly kind: "jobs" } & z.output<typeof jobFileSchema>
  | { readonly kind: "calendar" } & z.output<typeof calendarFileSchema>;

/** The answer's JSON text, or what is wrong with the file. */
export type FileOutcome = { readonly json: string } | {
  readonly problem: string;
  readonly sheets?: readonly string[];
};
