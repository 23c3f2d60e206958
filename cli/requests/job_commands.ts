/**
 * JobCommands: what the command line can do about jobs with one request.
 * @module
 */
import { otherJobsLines } from "../bulk/report.ts";
import { FILTER, FILTER_MEANINGS, jobFilter } from "../arguments/job_filter.ts";
import {
  type Answer,
  type Commands,
  given,
  lastCounts,
  queryText,
  readJson,
  type Request,
  type RequestCommand,
  type Values,
} from "../command.ts";
import { BULK_COMMANDS, bulkRequest } from "../bulk/bulk_commands.ts";
import { errorBlock, errorLine } from "../error_text.ts";
import type { OptionName } from "../options.ts";
import { followLogs, logText } from "../runs/follow_logs.ts";
import { follow as followJob } from "../runs/watch.ts";
import { card, pageText, table } from "../table.ts";
import { RETRY_COMMAND } from "./job_retry.ts";
import { job, jobLine, listText, UPDATE_COMMAND } from "./job_update.ts";
import { signalFields } from "./job_signals.ts";
import { timelineTable, undosTable, waitsTable, waitTerms } from "./job_timeline.ts";
import { ITEM_OPTIONS, JOB_MEANINGS, JOB_OPTIONS, submission, TIME_OPTIONS } from "./submission.ts";
import { sendForWholePage } from "./whole_page.ts";

const PAGE = ["order", "limit", "cursor"] as const satisfies readonly OptionName[];
const BY_UNIQUE_KEY = {
  options: ["queue"],
  meanings: { queue: "the job's queue; required for an API key with namespaces" },
} as const;

/** The commands by their names. */
export const JOB_COMMANDS: Commands = {
  "submit": {
    takes: "NAME [PAYLOAD]",
    summary: "submit a job; PAYLOAD is JSON, @FILE or - (stdin)",
    options: [
      ...JOB_OPTIONS,
      ...TIME_OPTIONS,
      ...ITEM_OPTIONS,
      ...["idempotency-key", "follow"] as const,
      ...["unique", "window", "on-conflict", "debounce", "wait", "max-wait"] as const,
      ...["throttle", "every", "shared", "signal", "body"] as const,
    ],
    meanings: JOB_MEANINGS,
    examples: [
      `submit send-invoice '{"customer":"c-17","cents":4200}' --delay 10m --attempts 5`,
      "submit echo @order.json --unique order-7 --on-conflict keep --follow",
      `submit digest '{"comment":41}' --collect-key user-7 --collect-wait 5m`,
      `submit cart '"ann"' --unique cart:ann --signal change --body '{"product":"tea"}'`,
    ],
    request: ([name = "", payload], values, readText) => ({
      method: "POST",
      path: "/job",
      body: JSON.stringify(submission({ name, payload, values, readText })),
      headers: { "content-type": "application/json", ...idempotent(values) },
      show: jobLine,
      ...(values.follow === true &&
        { next: ({ id }: Answer) => ({ operands: [String(id)], run: followJob }) }),
    }),
  },
  "get": {
    takes: "ID",
    summary: "show a job",
    examples: ["get order-7"],
    request: ([id]) => ({ path: job(id), show: jobCard }),
  },
  "list": {
    summary: "list jobs",
    options: ["state", ...FILTER, ...PAGE],
    meanings: FILTER_MEANINGS,
    examples: ["list --state running --queue mail --limit 20"],
    request: (_, values) => listed(values, jobTable),
  },
  "failed": {
    summary: "list failed jobs, and why they failed",
    options: [...FILTER, ...PAGE],
    meanings: FILTER_MEANINGS,
    examples: [
      "failed --name send-invoice --order oldest",
      "failed --schedule nightly --during yesterday",
    ],
    request: (_, values) =>
      listed(
        /~(held|retrying)$/.test(values.failure ?? "") ? values : { ...values, state: "failed" },
        failureTable,
      ),
  },
  "logs": {
    takes: "ID",
    summary: "show a job's log",
    options: ["after", "limit", "follow"],
    examples: ["logs order-7 --follow"],
    request: ([id = ""], { after, limit, follow }) => ({
      path: `${job(id)}/logs${queryText({ after, limit })}`,
      show: logText,
      ...(follow === true &&
        { next: ({ next }: Answer) => ({ operands: [id, String(next)], run: followLogs }) }),
    }),
  },
  "steps": {
    takes: "ID",
    summary: "show the steps that a job has completed",
    options: ["after"],
    examples: ["steps order-7"],
    request: ([id], { after }) => ({
      path: `${job(id)}/steps${queryText({ after })}`,
      show: ({ steps, next }) =>
        table(
          (steps as Answer[]).map((
            { name, result },
          ) => [String(name), JSON.stringify(result)]),
          ["STEP", "RESULT"],
        ) + (next === undefined ? "" : `\nFor the following steps, add --after ${next}`),
    }),
  },
  "timeline": {
    takes: "ID",
    summary:
      "show a job's steps, waits, children and undos with their times, and its unread signals",
    examples: ["timeline order-7"],
    request: ([id]) => ({ path: `${job(id)}/timeline`, show: (answer) => timelineTable(answer) }),
  },
  "signal": {
    takes: "ID NAME [BODY]",
    summary: "send a job a signal; BODY is JSON, @FILE or - (stdin)",
    options: ["for-key", "idempotency-key"],
    meanings: { "for-key": "only the wait with this key takes the signal" },
    examples: [
      `signal order-7 approval '{"by":"ann"}'`,
      "signal order-7 approval --for-key refund",
    ],
    request: ([id, name = "", body], values, readText) => ({
      method: "POST",
      path: `${job(id)}/signal/${encodeURIComponent(name)}` + queryText({ key: values["for-key"] }),
      body: JSON.stringify(body === undefined ? null : readJson("BODY", body, readText)),
      headers: { "content-type": "application/json", ...idempotent(values) },
      show: ({ id, signal }) => `${id}  signal ${signal} accepted`,
    }),
  },
  "drop-signals": {
    takes: "ID NAME",
    summary: "drop a job's unread signals of this name",
    options: ["for-key", "older-than"],
    meanings: { "for-key": "only the signals with this key" },
    examples: ["drop-signals account-7 paid --older-than 1h"],
    request: ([id, name = ""], values) => ({
      method: "DELETE",
      path: `${job(id)}/signal/${encodeURIComponent(name)}` +
        queryText({ key: values["for-key"], olderThan: values["older-than"] }),
      show: ({ id, signal, dropped }) => `${id}  signal ${signal}: ${dropped} dropped`,
    }),
  },
  "counts": {
    summary: "count jobs by state and queue",
    options: ["queue"],
    examples: ["counts"],
    request: (_, { queue }) => ({ path: `/jobs/counts${queryText({ queue })}`, show: countTable }),
  },
  "cancel": onOne("cancel a job", { method: "DELETE", suffix: "", example: "cancel order-7" }),
  "unique get": {
    takes: "KEY",
    summary: "show the job that has a unique key",
    ...BY_UNIQUE_KEY,
    examples: ["unique get order-7"],
    request: ([key], { queue }) => ({ path: uniquePath(key, queue), show: jobCard }),
  },
  "unique cancel": {
    takes: "KEY",
    summary: "cancel the job that has a unique key",
    ...BY_UNIQUE_KEY,
    examples: ["unique cancel order-7 --queue mail"],
    request: ([key], { queue }) => ({
      method: "DELETE",
      path: uniquePath(key, queue),
      show: jobLine,
    }),
  },
  "revoke": onOne("cancel a job unless it has started", {
    method: "POST",
    suffix: "/revoke",
    example: "revoke order-7",
  }),
  "run": onOne("start a scheduled or retrying job now", {
    method: "POST",
    suffix: "/run",
    example: "run order-7",
  }),
  "retry": RETRY_COMMAND,
  "complete": {
    takes: "ID",
    summary: "end a waiting, held or failed job as if its handler had returned a result",
    options: ["result", "drop-submissions", "idempotency-key"],
    meanings: { "idempotency-key": "a repetition with this key and result succeeds" },
    examples: [`complete charge-7 --result '{"charge":"ch_81"}'`],
    request: ([id], values, readText) => {
      const { result, "drop-submissions": dropSubmissions } = values;
      if (result === undefined) throw new Error("--result is required: use --result null for none");
      return {
        method: "POST",
        path: `${job(id)}/complete`,
        body: JSON.stringify({ result: readJson("--result", result, readText), dropSubmissions }),
        headers: { "content-type": "application/json", ...idempotent(values) },
        show: jobLine,
      };
    },
  },
  "update": UPDATE_COMMAND,
  "purge": {
    takes: "ID",
    summary: "permanently delete a finished job, its log and its steps",
    options: ["descendants", "dry-run", "yes"],
    examples: ["purge order-7", "purge order-7 --descendants --dry-run"],
    request: ([id = ""], values) => {
      const { descendants, "dry-run": dryRun, yes } = values;
      if (descendants || dryRun) {
        const body = { ids: [id], ...given({ descendants, dryRun }) };
        return bulkRequest({ command: "purge", body, yes, expectsAll: true });
      }
      return {
        method: "POST",
        path: `${job(id)}/purge`,
        show: (purged) => [`${purged["id"]}  deleted`, ...otherJobsLines(purged)].join("\n"),
      };
    },
  },
  ...BULK_COMMANDS,
};

function onOne(
  summary: string,
  { method, suffix, example }: {
    readonly method: "DELETE" | "POST";
    readonly suffix: string;
    readonly example: string;
  },
): RequestCommand {
  return {
    takes: "ID",
    summary,
    examples: [example],
    request: ([id]) => ({ method, path: job(id) + suffix, show: jobLine }),
  };
}

function uniquePath(key: string | undefined, queue: string | undefined): string {
  return `/jobs/unique${queryText({ key, queue })}`;
}

function idempotent(values: Values): Readonly<Record<string, string>> {
  const key = values["idempotency-key"];
  return key === undefined ? {} : { "idempotency-key": key };
}

function jobCard(job: Answer): string {
  const { attempts, error, waitingFor, undos, latestAttempt, hasWaited: _, ...rest } = job;
  const fields = {
    ...rest,
    valuesHidden: null,
    handled: (job["handled"] as Answer | undefined)?.["detail"],
    retry: job["retry"] && { ...job["retry"] as Answer, valuesHidden: undefined },
    collected: listText(job["collected"]),
    signals: null,
    ...signalFields(job),
    attempt: latestAttempt ?? job["attempt"],
    firstStartedAt: job["firstStartedAt"] === job["startedAt"] ? null : job["firstStartedAt"],
  };
  const made = attemptTable((attempts ?? []) as Answer[]);
  const parts = [card(fields), waitsTable(waitingFor), made, errorBlock(error), undosTable(undos)];
  return parts.filter((part) => part !== "").join("\n\n");
}

function attemptTable(attempts: readonly Answer[]): string {
  const ifWorkers = <Cell>(cell: Cell) => attempts.some(({ worker }) => worker) ? [cell] : [];
  const rows = attempts.map(({ number, node, worker, outcome, startedAt, error }) =>
    [number, outcome, startedAt, node, ...ifWorkers(worker ?? "-"), errorLine(error)]
      .map(String)
  );
  return table(rows, ["ATTEMPT", "OUTCOME", "STARTED", "NODE", ...ifWorkers("WORKER"), "ERROR"]);
}

function jobTable({ jobs, cursor }: Answer): string {
  const waits = (jobs as Answer[]).map(waitTerms);
  const anyWaits = waits.some((terms) => terms !== "");
  const lists = (jobs as Answer[]).map(({ collected }) => listText(collected) ?? "");
  const anyLists = lists.some((text) => text !== "");
  const rows = (jobs as Answer[]).map(({ id, state, name, queue, runAt, heldSince, handled }, at) =>
    [
      ...[
        id,
        heldSince ? `${state} (held)` : handled ? `${state} (handled)` : state,
        name,
        queue,
        runAt,
      ],
      ...anyWaits ? [waits[at]] : [],
      ...anyLists ? [lists[at]] : [],
    ].map(String)
  );
  const header = [
    ...["ID", "STATE", "NAME", "QUEUE", "RUN AT"],
    ...anyWaits ? ["WAITING FOR"] : [],
    ...anyLists ? ["LIST"] : [],
  ];
  return pageText(table(rows, header), cursor);
}

/** A list that is looked at: of several tags the last one counts. */
function listed(values: Values, show: (answer: Answer) => string): Request {
  const { tag, order, limit, cursor } = values;
  const { filter, notes } = jobFilter(values);
  return {
    path: `/jobs${queryText({ ...filter, order, limit, cursor })}`,
    show,
    send: sendForWholePage,
    notes: new Set(tag).size > 1 ? [...notes, lastCounts("tag")] : notes,
  };
}

function failureTable({ jobs, cursor }: Answer): string {
  const rows = (jobs as Answer[]).map(
    ({ id, name, finishedAt, heldSince, attempts, error, handled }) => {
      const triedAt = (attempts as Answer[] | undefined)?.at(-1)?.["finishedAt"] ?? "-";
      return [
        id,
        name,
        finishedAt ?? (heldSince ? `held since ${heldSince}` : triedAt),
        (handled ? "(handled by its parent) " : "") + (errorLine(error) || "-"),
      ].map(String);
    },
  );
  return pageText(table(rows, ["ID", "NAME", "FAILED AT", "ERROR"]), cursor);
}

/** A row per queue, a column per state that any job is in. */
function countTable({ queues, states, total }: Answer): string {
  const counts = queues as Record<string, Record<string, number>>;
  const shown = Object.entries(states as Record<string, number>)
    .filter(([, count]) => count > 0).map(([state]) => state);
  const rows = Object.entries(counts).map(([queue, byState]) => [
    queue,
    ...shown.map((state) => String(byState[state] ?? 0)),
  ]);
  const header = ["QUEUE", ...shown.map((state) => state.toUpperCase())];
  return [...(rows.length === 0 ? [] : [table(rows, header)]), `total  ${total}`].join("\n");
}
