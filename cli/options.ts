/**
 * Options: every option of the command line, once: what it takes and what it means.
 *
 * Intuition: one namespace for all commands, so an option means the same wherever it is taken; the parser, the
 * help and the shells' completions are made from this table. Those that are fields of a job come from the API's schema. Where a command gives an option a sense of its own,
 * the command says so (`Command.meanings`).
 * @module
 */

import { JOB_FIELD_OPTIONS } from "../services/import/job_fields.ts";

/** What is known of an option. */
export interface OptionForm {
  readonly type: "string" | "boolean";
  readonly multiple?: true;
  /** What it takes, as help shows it; words divided by `|` are all that there are. Undefined: nothing. */
  readonly takes?: string;
  readonly what: string;
}

function text(takes: string, what: string) {
  return { type: "string", takes, what } as const;
}

function list(takes: string, what: string) {
  return { type: "string", multiple: true, takes, what: `${what}; may be repeated` } as const;
}

function flag(what: string) {
  return { type: "boolean", what } as const;
}

const JOB_STATES = "scheduled|pending|running|retrying|completed|failed|cancelled";

/** The options by their names. */
export const OPTIONS = {
  ...JOB_FIELD_OPTIONS,
  "url": text(
    "URL",
    "URL of the node, or several with commas; default: $ORRERY_URL, or http://127.0.0.1:8080",
  ),
  "key": text("KEY", "API key; visible to other users of this machine, so prefer --key-file"),
  "key-file": text("FILE", "file with the API key; default: $ORRERY_KEY or $ORRERY_KEY_FILE"),
  "json": flag("print the output as JSON"),
  "help": flag("show this help"),
  "version": flag("show the version"),
  "rotate": text(
    "add|switch|finish|undo",
    "change the file's key in three steps, restarting all nodes after each; undo takes one back",
  ),
  "idempotency-key": text("KEY", "repeating a submission with this key returns the original job"),
  "follow": flag("keep printing updates until the job finishes"),
  "payload": text("JSON", "the payload; @FILE reads it from a file, - from stdin"),
  "unique": text("KEY", "allow only one unfinished job with this key"),
  "window": text("1h", "keep the unique key reserved this long after submission"),
  "on-conflict": text(
    "reject|keep|replace|queue-one",
    "action to take when the unique key is already in use",
  ),
  "signal": text(
    "NAME",
    "send this signal to the unique key's job, which is created if there is none",
  ),
  "body": text("JSON", "the signal's body; @FILE reads it from a file, - from stdin"),
  "debounce": text("KEY", "run only the last job of a burst with this key"),
  "wait": text("5s", "debounce delay: run after this long without a new submission"),
  "max-wait": text("1m", "maximum total delay when debouncing"),
  "throttle": text("KEY", "run at most one job with this key per --every interval"),
  "shared": flag("let other handlers share the key of --unique, --debounce or --throttle"),
  "from-start": flag("run everything again, with new idempotency keys; also completed jobs"),
  "from-step": text("NAME", "run this step or child again, and what came after it"),
  "from-turn": text("N", "with --from-step: the Nth use of a repeated name; default: 1"),
  "rerun-id": text("TEXT", "with --from-step: rerun each job only once for this id"),
  "only-items": flag("with --from-step: keep the steps of other keys"),
  "only-failed": flag(
    "with --from-step: run only the failed step or call, or a fan-out's failed and skipped items",
  ),
  "with-worker": flag("run the handler in a worker of your own, instead of the node's sandbox"),
  "typescript": flag("as --with-worker, but write the worker, handler and test in TypeScript"),
  "python": flag("write a handler for orrery-worker, and its test, in Python"),
  "retry-inherit": flag("take the retry rules that aren't given from the handler"),
  "whole-list": flag("the payload is a whole list for a handler that collects, not an item"),
  "result": text("JSON", "the result; @FILE reads it from a file, - from stdin"),
  "drop-submissions": flag("never create the jobs that its steps have submitted"),
  "accept-change": flag("let a held job go on with its new code"),
  "state": text(JOB_STATES, "filter by state"),
  "states": text("STATE,…", "send events for these job states; default: all"),
  "queues": text(
    "QUEUE,…",
    "queue names; a trailing * is a wildcard, as in mail*; default: all",
  ),
  "names": text("NAME,…", "job names; default: all"),
  "secret-env": text("NAME", "environment variable on the node that contains the secret"),
  "secret-file": text("FILE", "file in the nodes' secrets folder that contains the secret"),
  "secret": text("@FILE", "read the secret from @FILE, or from stdin with -"),
  "description": text("TEXT", "free-text description"),
  "progress": flag("also send progress events"),
  "during": text(
    "SPAN",
    "creation period: today, yesterday, monday, 'last week', 2027-01-31, or 2h for the last " +
      "2 hours",
  ),
  "from": text(
    "TIME",
    "created at or after: 2h (ago), yesterday, 'monday 14:00', a date or a time",
  ),
  "to": text("TIME", "created before this time"),
  "schedule": text("ID", "only the jobs of this schedule"),
  "flow": text("ID", "only the jobs of this flow"),
  "sequence": text("N", "start at this event sequence number"),
  "name": text("NAME", "filter by job name"),
  "within": text("15m", "the time in which a backlog should be gone; default: 15m"),
  "by": text("name|queue", "group rows by handler name or by queue; default: name"),
  "failure": text("GROUP", "only jobs in this failure group (see orrery failures)"),
  "waiting-for": text(
    "WHAT",
    "only jobs that wait for this: any, signal, child, sleep, a name as in signal:approval, " +
      "or nothing",
  ),
  "search": text("TEXT", "only jobs with this text in their id, payload, error, name or tags"),
  "where": list(
    "FIELD=VALUE",
    "only jobs with exactly this in their payload, as in customer.id=17",
  ),
  "worker": text("ID", "only jobs with an attempt on this worker"),
  "finished-during": text("SPAN", "like --during, for the time at which a job ended"),
  "finished-from": text("TIME", "ended at or after this time"),
  "level": text("LEVEL", "top leaves child jobs out; child selects only them"),
  "finished-to": text("TIME", "ended before this time"),
  "as-of": text("TIME", "leave jobs alone that were submitted or have ended since this time"),
  "spread": text(
    "10m",
    "spread the starts over this period, so that new jobs don't wait behind them",
  ),
  "step-before": text("TIME", "with --from-step: only jobs that ran that step before this time"),
  "step-after": text("TIME", "with --step-before: only jobs that ran that step after this time"),
  "resume-flow": flag("resume the job's flow even after a compensation"),
  "yes": flag("don't ask for confirmation"),
  "dismissed": flag("show dismissed failures instead of open ones"),
  "retrying": flag("show the errors of jobs that wait for a retry instead"),
  "undo": flag("restore dismissed jobs to the failure inbox"),
  "ids": text("ID,…", "only these jobs"),
  "all": flag("apply to all jobs, without a filter"),
  "order": text("newest|oldest", "sort order"),
  "limit": text("N", "maximum number of results"),
  "cursor": text("CURSOR", "cursor from the previous page"),
  "after": text("N|TIME", "start after this line number or time"),
  "cron": text(
    "RULE",
    "cron expression, such as '0 2 * * *'; supports L, #, W, names, seconds and @daily",
  ),
  "dialect": text("crontab|quartz|eventbridge", "syntax of the cron expression; default: crontab"),
  "every": text("15m", "interval between runs"),
  "rrule": text("RULE", "RFC 5545 recurrence rule, such as FREQ=MONTHLY;BYDAY=-1FR"),
  "timezone": text("ZONE", "time zone of the schedule, such as Europe/Berlin; default: UTC"),
  "start-at": text("TIME", "no runs before this time"),
  "end-at": text("TIME", "no runs after this time"),
  "count": text("N", "total number of runs"),
  "jitter": text("30s", "delay each run by a random time up to this long"),
  "succeed-by": text("06:00", "alert when a run has not succeeded by this local time"),
  "pause-after-failures": text("N", "pause the schedule after this many consecutive failures"),
  "problems": flag("only schedules that are blocked or no longer declared"),
  "alert-after-failures": text("N", "raise schedule.failing after this many consecutive failures"),
  "daily": text("09:30-12:00", "run only in this daily window; --every restarts with each window"),
  "overlap": text(
    "skip|queue-one|queue-all|allow|cancel-previous|skip-unstarted",
    "action to take when a run is due and the previous one has not finished",
  ),
  "misfire": text("fire-once|skip|catch-up", "how to handle missed runs"),
  "misfire-window": text("1h", "ignore missed runs older than this"),
  "misfire-max": text("N", "maximum number of missed runs to catch up"),
  "dst-gap": text("auto|run-after|skip", "how to handle a time that daylight saving skips"),
  "dst-overlap": text("auto|first|last|both", "how to handle a time that daylight saving repeats"),
  "exclude": list("DATE", "local date on which the schedule does not run"),
  "move": text(
    "next-workday|previous-workday",
    "move runs that fall on excluded dates; default: skip them",
  ),
  "exclude-weekends": flag("also exclude Saturdays and Sundays"),
  "include": list(
    "FIELD=TEXT",
    "only events of an .ics file with this summary, category, location or description",
  ),
  "exclude-calendar": list("NAME", "calendar of dates on which the schedule does not run"),
  "calendar": text("NAME", "filter by a calendar that the schedule excludes"),
  "note": text("WHY", "free-text description"),
  "pause": flag("stop starting jobs from this queue"),
  "resume": flag("resume starting jobs from this queue"),
  "concurrency": text("N", "maximum number of jobs running at once"),
  "rate": text("N/minute", "rate limit: job starts per interval"),
  "key-concurrency": text("N", "maximum running jobs per concurrency key"),
  "for-key": text("KEY", "apply --concurrency, --rate and --burst to this concurrency key only"),
  "weight": text("N", "the queue's turns for each turn of a queue of weight 1, from 1 to 100"),
  "ordered": text("true|false", "run the jobs of each concurrency key one at a time, in order"),
  "inherit": text("true|false", "give child jobs in this queue their parent's concurrency key"),
  "older-than": text("1h", "only those that came at least so long ago"),
  "reset": flag("drop the settings made through the API, and follow cluster.json again"),
  "key-rate": text("N/minute", "rate limit per concurrency key"),
  "key-burst": text("N", "how many jobs of a key may start at once under --key-rate"),
  "for": text("2h", "end it after this time"),
  "status": text("firing|resolved", "filter by status"),
  "id-prefix": text(
    "PREFIX",
    "build ids from PREFIX and the line number, so a rerun creates no duplicates",
  ),
  "descendants": flag("also delete children, undos and submitted jobs, at any depth"),
  "dry-run": flag("show the changes without making them"),
  "source": text(
    "jobs|crontab|sidekiq|solid-queue|bullmq|pg-boss",
    "format of the file; detected automatically for a URL",
  ),
  "prefix": text("NAME", "BullMQ key prefix (default: bull) or pg-boss schema (default: pgboss)"),
  "user": text("NAME", "import this user's lines from a system crontab, as in /etc/cron.d"),
  "home": text("FOLDER", "working directory for the crontab's commands; default: your $HOME"),
  "force": flag("import even if workers are still connected; jobs may run twice"),
  "overwrite": flag("replace schedules that differ from the source's"),
  "keep-queues": flag("keep the limits and pauses that queues have in Orrery"),
  "secret-variable": list("NAME", "keep this variable of the crontab out of payloads"),
  "again": flag("run rows again that were imported before"),
  "skip-imported": flag("leave out rows that were imported before, without exit code 1"),
  "skip-started": flag("leave out exported jobs that have started"),
  "restart-started": flag("import exported jobs that have started; their steps run again"),
  "keep-ids": flag("keep the ids, names and options of BullMQ's jobs, for orrery/bullmq"),
  "decimal": text("point|comma", "decimal separator of the numbers in a table"),
  "column": list("TITLE=FIELD", "rename a column, as in Email=payload.email; - leaves it out"),
  "sheet": text("NAME", "sheet to import from a workbook with several sheets"),
  "text": list("COLUMN", "treat this column's values as text"),
  "batch": text("N", "jobs per request"),
  "scopes": text("read,observe,write,work,admin,metrics,alerts", "permissions of the key"),
  "namespace": text("NAME", "only this namespace: the queue NAME and all queues NAME.*"),
  "namespaces": text("NAME,…", "restrict the key to these namespaces: each queue NAME and NAME.*"),
  "handlers": text("NAME,…", "restrict the key to submitting these job names"),
  "waiting-max": text("N", "reject the key's submissions once this many jobs are waiting"),
  "burst": text("N", "maximum burst of requests under --rate"),
  "audit-reads": flag("also record the key's reads in the audit log"),
  "expires": text("90d|TIME", "when the key expires"),
} as const satisfies Readonly<Record<string, OptionForm>>;

/** The name of an option, without its dashes. */
export type OptionName = keyof typeof OPTIONS;

/** What every command takes. */
export const GLOBAL_OPTIONS = ["url", "key-file", "key", "json", "help"] as const;
