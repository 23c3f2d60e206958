/**
 * SolidQueue: the recurring tasks of Solid Queue's `config/recurring.yml`, as it runs them in production.
 *
 * A task's class is the handler, and `args` the payload. A command is Ruby code, so its task's name is the handler.
 *
 * Source: Solid Queue 1, lib/solid_queue/configuration.rb and app/models/solid_queue/recurring_task.rb.
 * @module
 */
import type { Document } from "../../../sdk/typescript/client.ts";
import { idOf, nameOf } from "../../../sdk/typescript/foreign.ts";
import { FileError } from "../../../services/import/file_error.ts";
import { given } from "../../command.ts";
import { type Entry, entryOf, type SourceOptions, Unsupported } from "../entry.ts";
import { priorityOf, ranked, zoneOf } from "../fields.ts";
import { fugitCron } from "./fugit.ts";
import { readRailsYaml, refuseRubyCode, settingsOf } from "./rails_yaml.ts";

/** Settings that are imported, or make no difference here. */
const KNOWN = ["class", "command", "args", "schedule", "queue", "priority", "description"];
/** The task that Rails writes into every new application. */
const OWN_CLEAN_UP = /^SolidQueue::Job\.clear_finished_in_batches(\([^;()]*\))?$/;

type Task = readonly [name: string, settings: Document];

/** The entries of `text`. Rejects with a {@link FileError} when it has no task for production. */
export async function solidQueueEntries(text: string, options: SourceOptions): Promise<Entry[]> {
  const file = settingsOf((await readRailsYaml(text))[0]);
  const { production } = file;
  const outer = tasksOf(file).filter(isScheduled);
  const tasks = production ? tasksOf(production) : tasksOf(file).filter(isTask);
  if (!tasks.some(isScheduled)) {
    const others = Object.keys(file).filter((name) => tasksOf(file[name]).some(isScheduled));
    throw new FileError(
      others.length === 0
        ? "has no task of Solid Queue: expected entries with `schedule:`, in `production:` or " +
          "in a file without environments"
        : `has no task for production, only for ${others.join(", ")}: to import one of these, ` +
          "rename it to production in a copy of the file",
    );
  }
  const levels = ranked([0, ...tasks.map(([, task]) => urgencyOf(task)).filter(Number.isInteger)]);
  const outside =
    "is outside production, so Solid Queue doesn't run it there, and it is not imported";
  return [
    ...tasks.map((task) => entryOf(task[0], () => convert(task, levels, options))),
    ...outer.filter(([name]) => production && !Object.hasOwn(settingsOf(production), name))
      .map(([from]): Entry => ({ kind: "note", from, text: outside })),
  ];
}

function tasksOf(section: unknown): Task[] {
  return Object.entries(settingsOf(section)).map(([name, task]) => [name, settingsOf(task)]);
}

function isScheduled([, task]: Task): boolean {
  return typeof task["schedule"] === "string";
}

/** As opposed to an environment. */
function isTask([, task]: Task): boolean {
  return ["schedule", "class", "command"].some((key) => typeof task[key] === "string");
}

/** In Solid Queue, smaller priorities run first, and the default is 0. */
function urgencyOf({ priority }: Document): number {
  return 0 - Number(priority ?? 0);
}

function convert(
  [from, task]: Task,
  levels: ReadonlyMap<number, number>,
  options: SourceOptions,
): Entry {
  refuseRubyCode([from, task]);
  const { class: name, command, args = null, schedule, queue } = task;
  if (typeof schedule !== "string") throw new Unsupported("has no schedule");
  const isClass = typeof name === "string";
  if (!isClass && typeof command !== "string") {
    throw new Unsupported("has neither a class nor a command");
  }
  if (!isClass && OWN_CLEAN_UP.test(String(command).trim())) {
    const text = "is not imported, because Orrery deletes finished jobs after their retention";
    return { kind: "note", from, text };
  }
  if (!Number.isInteger(urgencyOf(task))) {
    throw new Unsupported("its priority is not a whole number");
  }
  const notes = Object.keys(task).filter((key) => !KNOWN.includes(key))
    .map((key) => `${key} is not imported`);
  if (!isClass) {
    notes.push("its command is Ruby code, which Orrery doesn't run: write a handler of this name");
  }
  const { cron, zone } = ruleOf(schedule, notes);
  return {
    kind: "schedule",
    from,
    notes,
    id: options.idPrefix + idOf(from),
    timing: {
      cron,
      timezone: zoneOf(zone, options),
      overlap: "allow",
      misfire: { policy: "skip" },
    },
    job: {
      name: nameOf(isClass ? name : from),
      payload: isClass ? args : { command },
      tags: ["import:solid-queue"],
      ...given({
        queue: queue ? nameOf(String(queue).replace(/^:/, "")) : undefined,
        priority: levels.size > 1 ? priorityOf(urgencyOf(task), levels) : undefined,
      }),
    },
  };
}

/** Solid Queue needs Fugit 1.11, in which 12 am is midnight and 12 pm is noon. */
function ruleOf(schedule: string, notes: string[]): ReturnType<typeof fugitCron> {
  if (/^\d\w*$/.test(schedule)) {
    throw new Unsupported(`"${schedule}" is not a recurring rule: write it as cron`);
  }
  const plain = schedule.replace(
    /(?<![\d:])12(:\d\d)? ?([ap])m\b/gi,
    (_, minutes = "", half) => `${/a/i.test(half) ? 0 : 12}${minutes}`,
  );
  return fugitCron(plain, notes);
}
