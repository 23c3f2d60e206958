/**
 * Commands: what the command line can do, as data: from arguments to a plan.
 *
 * Intuition: nearly every command is one request of the API, so the command line can do nothing that the API
 * cannot, and is tested without a server. Those that are more than one request, or none, are programs.
 *
 * Not here: sending, printing, exit codes (execute.ts).
 * @module
 */
import { readTextFileSync } from "../runtime/files/text_file_driver.ts";
import { commandHint, didYouMean } from "./arguments/suggestions.ts";
import {
  type Command,
  type Commands,
  EXIT,
  operandRange,
  outlineOf,
  parseCommand,
  type ProgramCommand,
  type ProgramPlan,
  type RequestPlan,
} from "./command.ts";
import { BACKUP_COMMANDS } from "./requests/backup_commands.ts";
import { helpOf, overview, type Section, shortOverview } from "./help.ts";
import { BACKLOG_COMMAND } from "./requests/backlog_command.ts";
import { HISTORY_COMMAND } from "./requests/history_command.ts";
import { ALERT_SETTINGS_COMMANDS } from "./requests/alert_settings_commands.ts";
import { FAILURE_COMMANDS } from "./requests/failure_commands.ts";
import { IMPORT_COMMAND } from "./migrate/import_command.ts";
import { completionScript, SHELLS } from "./offline/completion.ts";
import { INIT_COMMAND } from "./offline/init_command.ts";
import { KEY_COMMAND } from "./offline/key_command.ts";
import { KEYGEN_COMMAND } from "./offline/keygen.ts";
import { START_COMMANDS } from "./offline/start_commands.ts";
import { GLOBAL_OPTIONS } from "./options.ts";
import { ALERT_COMMANDS } from "./requests/alert_commands.ts";
import { CALENDAR_COMMANDS } from "./requests/calendar_commands.ts";
import { FLOW_COMMANDS } from "./requests/flow_commands.ts";
import { JOB_COMMANDS } from "./requests/job_commands.ts";
import { KEY_COMMANDS } from "./requests/key_commands.ts";
import { NODE_COMMANDS } from "./requests/node_commands.ts";
import { PAUSE_COMMANDS } from "./requests/pause_commands.ts";
import { QUEUE_COMMAND, QUEUES_COMMAND } from "./requests/queue_command.ts";
import { SCHEDULE_COMMANDS } from "./requests/schedule_commands.ts";
import { TENANT_COMMANDS } from "./requests/tenant_commands.ts";
import { WEBHOOK_COMMANDS } from "./requests/webhook_commands.ts";
import { CONNECTION_COMMANDS } from "./requests/connection_commands.ts";
import { WORKER_COMMANDS } from "./requests/worker_commands.ts";
import { RUN_COMMANDS } from "./runs/run_commands.ts";
import type { ReadText } from "./world.ts";

/** Why there is no plan: wrong arguments, or a wish for help or the version. */
export type NoPlan =
  | {
    readonly kind: "usage";
    /** Null: help was wished for. */
    readonly problem: string | null;
    /** The command that it is about; null: none. */
    readonly command: string | null;
    /** Help was asked for without a topic. */
    readonly isShort?: true;
  }
  | { readonly kind: "version" };

const COMPLETION_COMMAND: ProgramCommand = {
  takes: SHELLS.join("|"),
  summary: "print a shell completion script",
  examples: ["completion bash"],
  run: ({ operands: [asked] }, world) => {
    const shell = SHELLS.find((known) => known === asked);
    if (shell === undefined) throw new Error(`completion takes ${SHELLS.join(", ")}`);
    world.print(completionScript(shell, COMMANDS));
    return Promise.resolve(EXIT.done);
  },
};

const { watch, stream, apply, bench } = RUN_COMMANDS;

/** The commands as the help and the manual group them. */
export const SECTIONS: readonly (Section & { readonly commands: Commands })[] = [
  { title: "Your project", commands: { init: INIT_COMMAND, ...START_COMMANDS } },
  {
    title: "Jobs",
    commands: { ...JOB_COMMANDS, history: HISTORY_COMMAND, watch, stream, import: IMPORT_COMMAND },
  },
  { title: "Failures and search", commands: FAILURE_COMMANDS },
  {
    title: "Queues",
    commands: { queues: QUEUES_COMMAND, backlog: BACKLOG_COMMAND, queue: QUEUE_COMMAND },
  },
  { title: "Tenants' limits", commands: TENANT_COMMANDS },
  { title: "Pauses", commands: PAUSE_COMMANDS },
  { title: "Schedules", commands: { ...SCHEDULE_COMMANDS, apply, ...CALENDAR_COMMANDS } },
  { title: "Flows", commands: FLOW_COMMANDS },
  { title: "Alerts", commands: { ...ALERT_COMMANDS, ...ALERT_SETTINGS_COMMANDS } },
  { title: "Webhooks", commands: WEBHOOK_COMMANDS },
  {
    title: "Nodes and workers",
    commands: { ...NODE_COMMANDS, ...WORKER_COMMANDS, ...CONNECTION_COMMANDS, bench },
  },
  { title: "Backups", commands: BACKUP_COMMANDS },
  {
    title: "API keys and tools",
    commands: {
      ...KEY_COMMANDS,
      "key create": KEY_COMMAND,
      "keygen": KEYGEN_COMMAND,
      "completion": COMPLETION_COMMAND,
    },
  },
];

/** Every command by its name. */
export const COMMANDS: Commands = Object.assign({}, ...SECTIONS.map(({ commands }) => commands));
/** The words that begin commands of two words. */
const GROUPS: ReadonlySet<string> = new Set(
  Object.keys(COMMANDS).filter((name) => name.includes(" ")).map((name) => name.split(" ")[0]!),
);

/** How it is used: the command, or all of them. */
export function helpText(name: string | null): string {
  return name === null ? overview(SECTIONS) : helpOf(name, COMMANDS[name]!);
}

/** What `--help` prints without a command. */
export function shortHelpText(): string {
  return shortOverview(SECTIONS);
}

/** Reads the arguments, and files that they name; `defaultUrl` is used where they name none. */
export function planCommand(
  args: readonly string[],
  defaultUrl: string,
  readText: ReadText = readTextFileSync,
): RequestPlan | ProgramPlan | NoPlan {
  let command: string | null = null;
  try {
    const { words, unknown: [unknown] } = outlineOf(args);
    const isHelp = words[0] === "help" || unknown === "-h";
    const [name, operands] = nameOf(words.slice(words[0] === "help" ? 1 : 0));
    const found = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
    command = found === undefined ? null : name;
    const help: NoPlan = {
      kind: "usage",
      problem: null,
      command,
      ...(name === "" && { isShort: true }),
    };
    if (isHelp) return help;
    if (unknown !== undefined) throw strayOption(unknown, command);
    const { values, notes } = parseCommand(args);
    if (values.version === true) return { kind: "version" };
    if (values.help === true || name === "") return help;
    if (found === undefined) {
      throw new Error(`unknown command: ${name}${commandHint(words, Object.keys(COMMANDS))}`);
    }
    return plan(name, found, { operands, values, notes, defaultUrl, readText });
  } catch (error) {
    const problem = error instanceof Error ? error.message : String(error);
    return { kind: "usage", problem, command };
  }
}

function nameOf(positionals: readonly string[]): [name: string, operands: readonly string[]] {
  const words = GROUPS.has(positionals[0] ?? "") ? 2 : 1;
  return [positionals.slice(0, words).join(" "), positionals.slice(words)];
}

function strayOption(option: string, name: string | null): Error {
  const known = [...GLOBAL_OPTIONS, ...name === null ? ["version"] : COMMANDS[name]?.options ?? []];
  const hint = didYouMean(option.replace(/^-+/, ""), known, "--");
  return new Error(`${name === null ? "there is" : `${name} takes`} no ${option}${hint}`);
}

interface Arguments {
  readonly operands: readonly string[];
  readonly values: ReturnType<typeof parseCommand>["values"];
  readonly notes: readonly string[];
  readonly defaultUrl: string;
  readonly readText: ReadText;
}

/** Commands first, then operands, then options: the message names the first thing that is wrong. */
function plan(
  name: string,
  command: Command,
  { operands, values, notes, defaultUrl, readText }: Arguments,
): RequestPlan | ProgramPlan {
  const [least, most] = operandRange(command);
  if (operands.length < least || operands.length > most) {
    const hint = operands.length > most && most > 0
      ? ": put values that contain spaces in quotes"
      : "";
    throw new Error(`${name} takes ${command.takes ?? "no operands"}${hint}`);
  }
  const known: readonly string[] = [...GLOBAL_OPTIONS, ...command.options ?? []];
  const stray = Object.keys(values).find((option) => !known.includes(option));
  if (stray !== undefined) throw strayOption(`--${stray}`, name);
  const asking = {
    notes,
    json: values.json ?? false,
    url: values.url ?? defaultUrl,
    credentials: { key: values.key, keyFile: values["key-file"] },
  };
  const program = { ...asking, kind: "program", operands, values } as const;
  if ("run" in command) return { ...program, run: command.run };
  const { next, notes: more = [], ...request } = command.request(operands, values, readText);
  return {
    kind: "plan",
    method: "GET",
    headers: {},
    body: null,
    ...asking,
    ...request,
    notes: [...notes, ...more],
    next: next === undefined ? null : (answer) => ({ ...program, values: {}, ...next(answer) }),
  };
}
