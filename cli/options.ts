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
  "url": text("URL", "the node that is asked; else $ORRERY_URL, else http://127.0.0.1:8080"),
  "key": text("KEY", "the API key; others on the machine can see it: prefer --key-file"),
  "key-file": text("FILE", "a file that holds the API key; else $ORRERY_KEY, $ORRERY_KEY_FILE"),
  "json": flag("print JSON, for machines"),
  "help": flag("show this"),
  "version": flag("show the version"),
  "idempotency-key": text("KEY", "the same key and job again is answered with the same job"),
  "follow": flag("stay, and show what comes until it is over"),
  "payload": text("JSON", "the payload; @FILE reads it from a file, - from stdin"),
  "unique": text("KEY", "while a job of this key is not over, there is no other"),
  "window": text("1h", "the key is held that long from its acceptance"),
  "on-conflict": text("reject|keep|replace|queue-one", "what becomes of it when the key is held"),
  "debounce": text("KEY", "only the last of a burst runs"),
  "wait": text("5s", "run when no other of the key came for this long"),
  "max-wait": text("1m", "put it off no longer than this"),
  "throttle": text("KEY", "at most one of this key runs per --every"),
  "from-start": flag("begin anew, without what it has kept; completed jobs too"),
  "state": text(JOB_STATES, "only those in this state"),
  "states": text("STATE,…", "jobs that come into one of these states; else all"),
  "queues": text(
    "QUEUE,…",
    "jobs of these queues, mail* for all that begin so, mails too; else all",
  ),
  "names": text("NAME,…", "jobs of these names; else all"),
  "secret-env": text("NAME", "the node's environment variable that holds the secret"),
  "secret-file": text("FILE", "the file in the nodes' folder of secrets that holds the secret"),
  "secret": text("@FILE", "the secret itself, from a file, or from stdin for -"),
  "description": text("TEXT", "kept with it, for people"),
  "progress": flag("send progress within an attempt, too"),
  "during": text(
    "SPAN",
    "created today, yesterday, monday, 'last week', 2027-01-31, in the last 2h",
  ),
  "from": text("TIME", "created since then: 2h, yesterday, 'monday 14:00', a date or a time"),
  "to": text("TIME", "created before then"),
  "schedule": text("ID", "only the jobs of this schedule"),
  "flow": text("ID", "only the jobs of this flow"),
  "sequence": text("N", "with the event of this number"),
  "name": text("NAME", "only those of this name"),
  "by": text("name|queue", "a row for each handler, or for each queue; default name"),
  "failure": text("GROUP", "only the jobs of this group of orrery failures"),
  "search": text("TEXT", "only those with this text in their payload, error, name or tags"),
  "dismissed": flag("those that were dismissed, instead of the others"),
  "undo": flag("put them back"),
  "ids": text("ID,…", "only these jobs"),
  "all": flag("all there are, without a filter"),
  "order": text("newest|oldest", "which come first"),
  "limit": text("N", "at most so many"),
  "cursor": text("CURSOR", "go on where a page ended"),
  "after": text("N|TIME", "go on behind this line"),
  "cron": text("RULE", "as in '0 2 * * *'; also L, #, W, names, six fields and @daily"),
  "dialect": text("crontab|quartz|eventbridge", "whose cron text it is; default crontab"),
  "every": text("15m", "one per this span"),
  "rrule": text("RULE", "RFC 5545, as in FREQ=MONTHLY;BYDAY=-1FR"),
  "timezone": text("ZONE", "whose clock the rule goes by, as in Europe/Berlin; default UTC"),
  "start-at": text("TIME", "not before this"),
  "end-at": text("TIME", "not after this"),
  "count": text("N", "so many in all"),
  "jitter": text("30s", "each is late by up to this"),
  "succeed-by": text("06:00", "alert when a run has not succeeded by this local time"),
  "pause-after-failures": text("N", "pause it after so many failures in a row"),
  "alert-after-failures": text("N", "raise schedule.failing after so many failures in a row"),
  "daily": text("09:30-12:00", "only in this part of each day; --every begins anew with it"),
  "overlap": text(
    "skip|queue-one|queue-all|allow|cancel-previous",
    "what a fire does while the job of an earlier one is not over",
  ),
  "misfire": text("fire-once|skip|catch-up", "what becomes of times that were missed"),
  "misfire-window": text("1h", "older ones are not made up for"),
  "misfire-max": text("N", "a catch-up makes up for so many"),
  "dst-gap": text("auto|run-after|skip", "a local time that the clocks skip"),
  "dst-overlap": text("auto|first|last|both", "a local time that comes twice"),
  "exclude": list("DATE", "a local date on which nothing fires"),
  "move": text("next-workday|previous-workday", "where times of excluded dates go; else nowhere"),
  "exclude-weekends": flag("Saturdays and Sundays are excluded dates too"),
  "include": list(
    "FIELD=TEXT",
    "only events of an .ics file with this summary, category, location or description",
  ),
  "exclude-calendar": list("NAME", "a calendar on whose dates nothing fires"),
  "note": text("WHY", "kept with it, for people"),
  "pause": flag("start no more of its jobs"),
  "resume": flag("start its jobs again"),
  "concurrency": text("N", "so many at once"),
  "rate": text("N/minute", "so many starts per span"),
  "key-concurrency": text("N", "so many of each concurrency key at once"),
  "for-key": text("KEY", "--concurrency and --rate are those of this one concurrency key"),
  "key-rate": text("N/minute", "so many starts of each concurrency key per span"),
  "for": text("2h", "for how long"),
  "status": text("firing|resolved", "only those of this status"),
  "id-prefix": text("PREFIX", "ids of PREFIX and the line's number: a second run makes none twice"),
  "dry-run": flag("say what would be done, and do nothing"),
  "source": text(
    "jobs|crontab|sidekiq|bullmq|pg-boss",
    "what the file holds; a URL says it itself",
  ),
  "prefix": text("NAME", "BullMQ's prefix of keys (bull), or pg-boss's schema (pgboss)"),
  "user": text("NAME", "the crontab's lines name users, as in /etc/cron.d: take this one's"),
  "home": text("FOLDER", "where the crontab's commands run; default: your $HOME"),
  "force": flag("though workers are connected, so that jobs may run twice"),
  "decimal": text("point|comma", "what the numbers of a table have before their fraction"),
  "column": list("TITLE=FIELD", "rename a column, as in Email=payload.email; - leaves it out"),
  "sheet": text("NAME", "the sheet of a workbook that has several tables"),
  "text": list("COLUMN", "a column of a table that is text, whatever it holds"),
  "batch": text("N", "jobs per request"),
  "scopes": text("read,write,admin,metrics,alerts", "what the key may do"),
  "namespace": text("NAME", "only the queue of this name, and those below it at a dot"),
  "namespaces": text("NAME,…", "only the queues of these names, and below them at a dot"),
  "handlers": text("NAME,…", "the only jobs that the key may have run"),
  "waiting-max": text("N", "so many jobs at most may wait when the key submits one"),
  "burst": text("N", "so many requests at once within --rate"),
  "audit-reads": flag("write into the audit log what the key reads, too"),
  "expires": text("90d|TIME", "when it ends"),
} as const satisfies Readonly<Record<string, OptionForm>>;

/** The name of an option, without its dashes. */
export type OptionName = keyof typeof OPTIONS;

/** What every command takes. */
export const GLOBAL_OPTIONS = ["url", "key-file", "key", "json", "help"] as const;
