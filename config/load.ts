/**
 * Load: the configuration of a node, from flags, environment and file, or all its problems.
 *
 * Invariants:
 *   config.F1. A flag wins over its variable, that over the file, and that over `defaults`, and that over the field's own default.
 *   config.F2. Every problem is reported at once, each with the place where it was written.
 *   config.F3. The result is deeply frozen. Only keys are read again later ({@link loadKeys}).
 * @module
 */
import { refusalOfPriority } from "../actors/queue/weight.ts";
import { z } from "../deps.ts";
import { TextError } from "../runtime/files/text.ts";
import { readCalendarFiles } from "./calendar_files.ts";
import { helpText, parseArguments, readEnvironment, type Setting } from "./flags.ts";
import type { KnownSections, Problem } from "./problem.ts";
import { checkRelations, duplicateKeys } from "./relations.ts";
import { type Config, type SectionName, SECTIONS } from "./schema.ts";
import { notesOf, warningsOf } from "./warnings.ts";
import { DEFAULTS, DEFAULTS_IDLE_TIMEOUT, timeoutBesideDefaultsRule } from "../runtime/defaults.ts";

export interface ConfigSources {
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  /** A file's text; undefined when there is no such file. May throw when it can't be read. */
  readonly readFile: (path: string) => string | undefined;
}

/** The configuration, or every problem that was found (config.F2). */
export type LoadOutcome =
  | {
    readonly kind: "config";
    readonly config: Config;
    /** False: `node.id` is the default, and a node of a cluster may choose another. */
    readonly isNamed: boolean;
    /** Values that may be meant differently. */
    readonly warnings: readonly string[];
    /** Settings that have no effect. */
    readonly notes: readonly string[];
  }
  | { readonly kind: "problems"; readonly problems: readonly Problem[] }
  | { readonly kind: "help"; readonly text: string };

/** The file that is read when none is named. */
export const CONFIG_FILE_DEFAULT = "cluster.json";

const UNKNOWN = "unknown field; if an earlier version had it, see docs/upgrades.md";

/** Loads a node's configuration (config.F1–config.F3). Never throws. */
export function loadConfig(sources: ConfigSources): LoadOutcome {
  const command = parseArguments(sources.args);
  if (command.settings.some((one) => one.flag.name === "help")) {
    return { kind: "help", text: helpText() };
  }
  const settings = [...readEnvironment(sources.env), ...command.settings];
  const file = readConfigFile(sources, settings);
  const merged = overlay(file.content, settings);
  const checked = checkSections(withDefaults(merged));
  const calendars = readCalendarFiles(checked.sections.calendars ?? {}, sources.readFile);
  const problems = [
    ...command.problems,
    ...file.problems,
    ...calendars.problems,
    ...defaultsProblems(merged),
    ...[...checked.problems, ...checkRelations(checked.sections)].map((problem) => ({
      ...problem,
      path: sourceOf(problem.path, settings),
    })),
  ];
  if (problems.length > 0) return { kind: "problems", problems };
  const config = deepFreeze(checked.sections as Config);
  const isNamed = isSection(merged["node"]) && "id" in merged["node"];
  return {
    kind: "config",
    config,
    isNamed,
    warnings: warningsOf(config, merged),
    notes: notesOf(config),
  };
}

/** The configuration's keys, read again, or the problems of its `security`. Never throws. */
export function loadKeys(
  sources: ConfigSources,
):
  | { readonly keys: Config["security"]["keys"]; readonly lacksFile?: boolean }
  | { readonly problems: readonly Problem[] } {
  const settings = [...readEnvironment(sources.env), ...parseArguments(sources.args).settings];
  const file = readConfigFile(sources, settings);
  if (file.problems.length > 0) return { problems: file.problems };
  const { sections, problems } = checkSections(overlay(file.content, settings));
  const { security } = sections;
  const wrong = security === undefined
    ? problems.filter(({ path }) => path.startsWith("security"))
    : [...duplicateKeys(security)];
  return security === undefined || wrong.length > 0
    ? { problems: wrong }
    : { keys: deepFreeze(security.keys), lacksFile: file.isMissing === true };
}

/** All problems in one message, for a terminal. */
export function describeProblems(problems: readonly Problem[]): string {
  const lines = problems.map(({ path, message }) => `  ${path}: ${message}`);
  const count = problems.length === 1 ? "1 problem" : `${problems.length} problems`;
  return [`The configuration has ${count}:`, ...lines].join("\n");
}

type Section = Readonly<Record<string, unknown>>;

function readConfigFile(sources: ConfigSources, settings: readonly Setting[]): {
  readonly content: Section;
  /** No file is named, and the default one doesn't exist. */
  readonly isMissing?: true;
  readonly problems: readonly Problem[];
} {
  const named = settings.findLast((one) => one.flag.name === "config");
  const path = named === undefined ? CONFIG_FILE_DEFAULT : String(named.value);
  const wrong = (message: string) => ({ content: {}, problems: [{ path, message }] });
  try {
    const text = sources.readFile(path);
    if (text === undefined) {
      return named === undefined
        ? { content: {}, isMissing: true, problems: [] }
        : wrong("there is no such file");
    }
    const content: unknown = JSON.parse(text);
    if (!isSection(content)) return wrong("must contain one JSON object");
    return { content, problems: prototypeKeys(content, "") };
  } catch (error) {
    if (error instanceof TextError) return wrong(error.message);
    return wrong(
      error instanceof SyntaxError ? `is not JSON: ${error.message}` : `can't be read: ${error}`,
    );
  }
}

/** The file with the settings added (config.F1). A section of another type stays, to be refused. */
function overlay(content: Section, settings: readonly Setting[]): Section {
  const merged: Record<string, unknown> = { ...content };
  for (const { flag, value } of settings) {
    if (flag.field === null) continue;
    const [section, name] = flag.field;
    const present = merged[section] ?? {};
    if (name === undefined) merged[section] = value;
    else if (isSection(present)) merged[section] = { ...present, [name]: value };
  }
  return merged;
}

/** Adds the field that `defaults` stands for, if it is missing (config.F1). */
function withDefaults(content: Section): Section {
  const { defaults, handlers = {} } = content;
  if (defaults !== DEFAULTS || !isSection(handlers)) return content;
  return { ...content, handlers: { idleTimeout: DEFAULTS_IDLE_TIMEOUT, ...handlers } };
}

function defaultsProblems({ defaults, handlers }: Section): Problem[] {
  if (defaults !== DEFAULTS || !isSection(handlers) || handlers["timeout"] === undefined) return [];
  return [{ path: "handlers.timeout", message: timeoutBesideDefaultsRule(handlers["timeout"]) }];
}

function checkSections(content: Section): {
  readonly sections: KnownSections;
  readonly problems: readonly Problem[];
} {
  const sections: Record<string, unknown> = {};
  const problems: Problem[] = [];
  for (const name of Object.keys(content)) {
    if (name === "$schema" || Object.hasOwn(SECTIONS, name) || name === "__proto__") continue;
    problems.push({ path: name, message: UNKNOWN });
  }
  for (const name of Object.keys(SECTIONS) as SectionName[]) {
    const result = SECTIONS[name].safeParse(
      Object.hasOwn(content, name) ? content[name] : undefined,
      // Compiling a schema only pays off from some hundred values on.
      { jitless: true },
    );
    if (result.success) sections[name] = result.data;
    else problems.push(...result.error.issues.flatMap((issue) => problemsOf(name, issue)));
  }
  return { sections, problems };
}

function problemsOf(section: string, issue: z.core.$ZodIssue): Problem[] {
  const path = issue.path.reduce<string>(
    (text, part) => typeof part === "number" ? `${text}[${part}]` : `${text}.${String(part)}`,
    section,
  );
  if (issue.code === "unrecognized_keys") {
    return issue.keys.filter((key) => key !== "__proto__")
      .map((key) => ({
        path: `${path}.${key}`,
        message: section === "queues" && refusalOfPriority(key) || UNKNOWN,
      }));
  }
  if (issue.code === "invalid_key") {
    return issue.issues.map(({ message }) => ({ path, message: `as a name: ${message}` }));
  }
  return [{ path, message: issue.message.replace(/^Invalid input: /, "") }];
}

/** `__proto__` is an ordinary name in JSON but not in JavaScript: refused everywhere. */
function prototypeKeys(value: unknown, path: string): Problem[] {
  if (Array.isArray(value)) {
    return value.flatMap((item, at) => prototypeKeys(item, `${path}[${at}]`));
  }
  if (!isSection(value)) return [];
  return Object.entries(value).flatMap(([name, inner]) => {
    const at = path === "" ? name : `${path}.${name}`;
    return name === "__proto__"
      ? [{ path: at, message: "unknown field" }]
      : prototypeKeys(inner, at);
  });
}

/** The flag or variable that set the field at `path`; `path` itself when the file did (config.F2). */
function sourceOf(path: string, settings: readonly Setting[]): string {
  const setter = settings.findLast(({ flag }) => {
    const field = flag.field?.join(".");
    return field !== undefined && (path === field || path.startsWith(`${field}[`));
  });
  return setter === undefined ? path : setter.source;
}

function isSection(value: unknown): value is Section {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function deepFreeze<Value>(value: Value): Value {
  if (typeof value === "object" && value !== null && !Object.isFrozen(value)) {
    Object.freeze(value);
    for (const inner of Object.values(value)) deepFreeze(inner);
  }
  return value;
}
