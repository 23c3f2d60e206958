/**
 * OtherFormats: recognises the files of other programs, so that the message says what a file is and what to do
 * with it.
 * @module
 */
import { FileError } from "./file_error.ts";

/** The start of a file tells its format; the patterns see no more than this. */
const HEAD_CHARS = 16 * 1024;

/** A line of crontab(5): when, then a command. No line of JSON or YAML begins so, but a row of a table may. */
const CRONTAB = /^(?:@[a-z]+|[\d*][\d*,/-]*(?:[ \t]+[\w*,/-]+){4})[ \t]+\S/m;
const MANIFEST = /^apiVersion:|^\{\s*"apiVersion"/m;
const CRON_JOB = /\bkind"?: *["']?CronJob\b/;

/** Throws {@link FileError} if `text` is a crontab. */
export function refuseCrontab(text: string): void {
  if (CRONTAB.test(text.slice(0, HEAD_CHARS))) {
    throw new FileError("is a crontab: use orrery import FILE --source crontab");
  }
}

/** Throws {@link FileError} if `text` is XML or HTML, which many programs export under the name .xls. */
export function refuseMarkup(text: string): void {
  if (/^\s*<(\?xml|!doctype|html|table)\b/i.test(text)) {
    throw new FileError(
      "is XML or HTML: open it in a spreadsheet program, and save it as .xlsx or CSV",
    );
  }
}

/** Throws {@link FileError} if `text` is a Kubernetes CronJob or a schedule file of Sidekiq or Solid Queue. */
export function refuseOtherYaml(text: string): void {
  const head = text.slice(0, HEAD_CHARS);
  if (MANIFEST.test(head) && CRON_JOB.test(text)) {
    throw new FileError(
      "is a Kubernetes CronJob, which can't be imported because Orrery doesn't start pods. Write a " +
        "schedule for orrery apply instead: spec.schedule is its cron, spec.timeZone its " +
        "timezone, and its job names a handler that does the container's work",
    );
  }
  if (isSolidQueue(head)) {
    throw new FileError(
      "has Solid Queue's recurring tasks: use orrery import FILE --source solid-queue",
    );
  }
  if (isSidekiq(head)) {
    throw new FileError(
      "is a Sidekiq schedule file: use orrery import FILE --source sidekiq",
    );
  }
}

/** YAML in which Ruby classes or commands have a text as their schedule, and that has nothing of Orrery's jobs. */
function isSolidQueue(head: string): boolean {
  const text = head.replace(/^\s*#.*/gm, "");
  const has = (keys: string) => new RegExp(`[ {,](?:${keys}): +[^\\s{&#]`).test(text);
  return /^\s*(?:---\s+|<%.*\s+)*[\w-]+:\s/.test(text) && has("schedule") && has("class|command") &&
    !/(?:^|[ {,])(?:job|flow|payload|cron|every):\s/m.test(text);
}

/** YAML that has a rule, and a Ruby class or names as its keys, but nothing of Orrery's jobs. */
function isSidekiq(head: string): boolean {
  const has = (keys: string) => new RegExp(`(?:^|[ {,]):?(?:${keys}):\\s`, "m").test(head);
  const first = /^(?!#|---|<%)\S.*/m.exec(head)?.[0] ?? "";
  const [, key, value] = /^((?:- +)?["':]?\w[\w :.'"-]{0,200}?):(?:\s+(.*))?$/.exec(first) ?? [];
  if (key === undefined || !has("cron|every|interval|at") || has("job|flow|payload")) return false;
  return has("class|klass") || key.startsWith(":") || /^($|[{#&])/.test(value ?? "");
}
