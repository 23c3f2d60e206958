/**
 * ScheduleCommands: what the command line can do about recurring schedules.
 * @module
 */
import { FILTER_MEANINGS } from "../arguments/job_filter.ts";
import { lenientRange } from "../arguments/time_range.ts";
import {
  type Answer,
  type Commands,
  given,
  givenAny,
  jsonBody,
  optionalNumber,
  queryText,
  readNumber,
  type Request,
  type Values,
} from "../command.ts";
import type { OptionName } from "../options.ts";
import { card, pageText, paragraph, table } from "../table.ts";
import { JOB_MEANINGS, JOB_OPTIONS, submission } from "./submission.ts";

const TIMING = [
  ...[
    "cron",
    "dialect",
    "every",
    "rrule",
    "timezone",
    "start-at",
    "end-at",
    "count",
    "jitter",
    "succeed-by",
    "pause-after-failures",
    "alert-after-failures",
    "daily",
  ],
  ...["overlap", "misfire", "misfire-window", "misfire-max", "dst-gap", "dst-overlap"],
  ...["exclude", "exclude-calendar", "exclude-weekends", "move"],
] as const satisfies readonly OptionName[];

const AFTER = "only times after this one, as in 2027-01-01T00:00:00Z";

/** The commands by their names. */
export const SCHEDULE_COMMANDS: Commands = {
  "schedules": {
    summary: "list recurring schedules",
    examples: ["schedules --state active", "schedules --problems"],
    options: ["state", "name", "queue", "calendar", "problems", "search", "limit", "cursor"],
    meanings: {
      state: "filter by state: active, paused or ended",
      queue: "filter by the queue of the schedule's job",
      search: "text in the schedule's id or job name",
    },
    request: (_, { state, name, queue, calendar, problems, search, limit, cursor }) => ({
      path: `/schedules${
        queryText({
          state,
          name,
          queue,
          calendar,
          problems: problems ? "true" : undefined,
          search,
          limit,
          cursor,
        })
      }`,
      show: ({ schedules, cursor }) =>
        pageText(scheduleTable(schedules as Answer[]), cursor) ||
        (problems ? "No schedule is blocked or undeclared." : ""),
    }),
  },
  "schedule create": {
    takes: "NAME [PAYLOAD]",
    summary: "create a schedule for the job NAME; PAYLOAD is JSON, @FILE or -",
    examples: [
      `schedule create send-report '{"to":"ops"}' --id nightly --cron '0 2 * * *' --timezone Europe/Berlin`,
    ],
    options: [...TIMING, ...JOB_OPTIONS],
    meanings: JOB_MEANINGS,
    request: ([name = "", payload], values, readText) => {
      const { id, ...job } = submission({ name, payload, values, readText });
      const body = { ...(id !== undefined && { id }), ...timing(values), job };
      return post("/schedule", scheduleLine, body);
    },
  },
  "schedule preview": {
    summary: "preview the run times of a rule without saving it",
    examples: ["schedule preview --cron '0 2 * * *' --timezone Europe/Berlin"],
    options: [...TIMING, "limit", "after"],
    meanings: { after: AFTER },
    request: (_, values) =>
      post(
        `/schedule/preview${queryText({ count: values.limit, after: values.after })}`,
        nextTable,
        timing(values),
      ),
  },
  "schedule get": {
    takes: "ID",
    summary: "show a schedule",
    examples: ["schedule get nightly"],
    request: ([id]) => ({ path: schedule(id), show: scheduleCard }),
  },
  "schedule next": {
    takes: "ID",
    summary: "show a schedule's next run times",
    examples: ["schedule next nightly --count 3"],
    options: ["count", "after"],
    meanings: { after: AFTER },
    request: ([id], { count, after }) => ({
      path: `${schedule(id)}/next${queryText({ count, after })}`,
      show: nextTable,
    }),
  },
  "schedule occurrences": {
    takes: "ID",
    summary: "show a schedule's past run times and the outcome of each",
    examples: ["schedule occurrences nightly --limit 20"],
    options: ["after", "limit", "order"],
    request: ([id], { after, limit, order }) => ({
      path: `${schedule(id)}/occurrences${queryText({ after, limit, order })}`,
      show: ({ occurrences, cursor }) =>
        pageText(table((occurrences as Answer[]).map(entryRow), ENTRY_COLUMNS), cursor, "after"),
    }),
  },
  "schedule pause": {
    takes: "ID",
    summary: "pause a schedule",
    examples: ["schedule pause nightly --note stocktaking"],
    options: ["note"],
    request: ([id], { note }) =>
      post(`${schedule(id)}/pause`, scheduleLine, note === undefined ? undefined : { note }),
  },
  "schedule resume": {
    takes: "ID",
    summary: "resume a paused schedule",
    examples: ["schedule resume nightly"],
    request: ([id]) => post(`${schedule(id)}/resume`, scheduleLine),
  },
  "schedule trigger": {
    takes: "ID",
    summary: "run a schedule now",
    examples: ["schedule trigger nightly"],
    request: ([id]) =>
      post(`${schedule(id)}/trigger`, ({ jobId, flowId }) => String(flowId ?? jobId)),
  },
  "schedule backfill": {
    takes: "ID FROM TO",
    summary: "create jobs for past run times that have no job",
    examples: [
      "schedule backfill nightly 2027-01-01T00:00:00Z 2027-01-08T00:00:00Z",
      "schedule backfill nightly monday now",
    ],
    options: ["timezone", "dry-run"],
    meanings: {
      timezone: FILTER_MEANINGS.timezone,
      "dry-run": "list the jobs without creating them",
    },
    request: ([id, from, to], { timezone, "dry-run": dryRun }) => {
      const { notes, ...range } = lenientRange({ from, to, timezone });
      const request = post(`${schedule(id)}/backfill`, ({ jobIds, next }) => {
        const more = next === null ? [] : [`backfill is incomplete: continue from ${next}`];
        return [...jobIds as string[], ...more].join("\n");
      }, { ...range, ...(dryRun && { dryRun }) });
      const remarks = ({ jobIds, next }: Answer) =>
        (jobIds as string[]).length === 0 && next === null
          ? [NOTHING_BACKFILLED]
          : dryRun
          ? ["dry run: these jobs were not created"]
          : [];
      return { ...request, notes, remarks };
    },
  },
  "schedule delete": {
    takes: "ID",
    summary: "delete a schedule; its jobs are kept",
    examples: ["schedule delete nightly"],
    request: ([id]) => ({ method: "DELETE", path: schedule(id), show: scheduleLine }),
  },
};

const NOTHING_BACKFILLED =
  "no job was created: the schedule's times in this period have had their jobs, or there are " +
  "none. An interval or an rrule has no times before the schedule's creation, unless you give it " +
  "an earlier --start-at";

const SCHEDULE_COLUMNS = ["ID", "STATE", "NEXT", "RULE", "JOB", "NOTE"];
const ENTRY_COLUMNS = ["LINE", "TIME", "DECISION", "JOB"];

function schedule(id = ""): string {
  return `/schedule/${encodeURIComponent(id)}`;
}

function post(path: string, show: Request["show"], body?: unknown): Request {
  return { method: "POST", path, show, ...(body !== undefined && jsonBody(body)) };
}

/** When it fires; the API validates it. Throws when a number cannot be read. */
function timing(values: Values): Record<string, unknown> {
  const { cron, dialect, every, rrule, timezone, count, jitter, overlap, misfire } = values;
  const { exclude, move, daily } = values;
  const [from, to] = daily?.split("-") ?? [];
  const max = values["misfire-max"];
  const failures = values["pause-after-failures"];
  return given({
    cron,
    dialect,
    every,
    rrule,
    timezone,
    jitter,
    overlap,
    succeedBy: values["succeed-by"],
    pauseAfterFailures: failures === undefined
      ? undefined
      : readNumber("pause-after-failures", failures),
    alertAfterFailures: optionalNumber("alert-after-failures", values["alert-after-failures"]),
    startAt: values["start-at"],
    endAt: values["end-at"],
    count: count === undefined ? undefined : readNumber("count", count),
    misfire: givenAny({
      policy: misfire,
      window: values["misfire-window"],
      max: max === undefined ? undefined : readNumber("misfire-max", max),
    }),
    dst: givenAny({ gap: values["dst-gap"], overlap: values["dst-overlap"] }),
    exclude: givenAny({
      dates: exclude,
      calendars: values["exclude-calendar"],
      weekends: values["exclude-weekends"],
      move,
    }),
    daily: givenAny({ from, to }),
  });
}

function scheduleTable(schedules: readonly Answer[]): string {
  const rows = table(schedules.map(scheduleRow), SCHEDULE_COLUMNS);
  return [rows, ...schedules.flatMap(problemTexts)].join("\n\n");
}

function scheduleCard(schedule: Answer): string {
  return [card({ ...schedule, problems: null }), ...problemTexts(schedule)].join("\n\n");
}

function problemTexts({ id, problems = [] }: Answer): string[] {
  return (problems as Answer[]).map(({ kind, since, message, advice }) =>
    [
      `${id} has been ${kind} since ${since}: ${message}`,
      ...advice ? [`what to do: ${advice}`] : [],
    ]
      .map((text) => paragraph(text, 2)).join("\n")
  );
}

function scheduleRow(schedule: Answer): string[] {
  const { id, state, cron, every, rrule, nextAt, job, pauseNote } = schedule;
  const rule = cron ?? rrule ?? `every ${every} ms`;
  const made = (job as Answer | undefined)?.name ?? "a flow";
  const last = (schedule.last as Answer | null | undefined)?.state;
  const note = pauseNote ?? (last === undefined ? "" : `last run ${last}`);
  const kinds = (schedule.problems as Answer[] | undefined ?? []).map(({ kind }) => kind);
  const missing = kinds.includes("undeclared") ? "no longer declared" : "not declared at present";
  const declared = schedule.orphaned === true ? missing : "declared";
  const notes = [kinds.includes("blocked") && "blocked", schedule.declaredBy && declared, note]
    .filter(Boolean);
  return [id, state, nextAt ?? "-", rule, made, notes.join("; ")].map(String);
}

function scheduleLine(answer: Answer): string {
  return scheduleRow(answer).join("  ").trimEnd();
}

function nextTable({ next }: Answer): string {
  return table(
    (next as Answer[]).map(({ at, local, fires, note = "" }) =>
      [at, local, fires === true ? "" : "does not fire", note].map(String)
    ),
    ["AT", "LOCAL", "", ""],
  );
}

function entryRow({ n, nominalAt, decision, jobId, flowId }: Answer): string[] {
  return [n, nominalAt, decision, flowId ?? jobId ?? "-"].map(String);
}
