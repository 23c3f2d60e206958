/**
 * Flags: the command line and the environment, from one table.
 *
 * Every flag that sets something has a field in `cluster.json` and a variable in the environment, named after it:
 * `--log-level` is `ORRERY_LOG_LEVEL`. Unknown flags are refused; unknown variables are not, because orchestrators set
 * variables of their own (`ORRERY_SERVICE_HOST`).
 * @module
 */
import { parseArgs } from "../deps.ts";
import type { Problem } from "./problem.ts";

export interface Flag {
  readonly name: string;
  /** The name of its value, for the help; null: a switch, which takes none. */
  readonly value: string | null;
  /** How its text is converted. */
  readonly form: "text" | "integer" | "number" | "list" | "switch";
  /** The field that it sets; null: it controls loading itself. */
  readonly field: readonly [section: string, name?: string] | null;
  readonly about: string;
}

/** The table. */
export const FLAGS: readonly Flag[] = [
  flag("config", "FILE", {
    about: "the configuration file (default: cluster.json, if it exists)",
  }),
  flag("defaults", "NAME", {
    field: ["defaults"],
    about: "deprecated; 0.10 sets handlers.idleTimeout to ten minutes",
  }),
  flag("id", "NAME", { field: ["node", "id"], about: "the node's name (default: it chooses one)" }),
  flag("http", "HOST:PORT", {
    field: ["node", "http"],
    about: "address for the API; port 0 picks a free port",
  }),
  flag("hosts", "NAME,…", {
    form: "list",
    field: ["node", "hosts"],
    about: "public host names or URL of the API behind a proxy",
  }),
  flag("peer", "HOST:PORT", {
    field: ["node", "peer"],
    about: "address to listen on for other nodes (default: auto, on loopback), or none",
  }),
  flag("advertise", "HOST:PORT", {
    field: ["node", "advertise"],
    about: "address to advertise to other nodes instead of --peer",
  }),
  flag("seeds", "HOST:PORT,…", {
    form: "list",
    field: ["node", "seeds"],
    about: "addresses of nodes to join, besides those in the store",
  }),
  flag("roles", "ROLE,…", {
    form: "list",
    field: ["node", "roles"],
    about: "gateway, worker or both (default)",
  }),
  flag("weight", "N", {
    form: "number",
    field: ["node", "weight"],
    about: "the node's share of the work, relative to the others",
  }),
  flag("slots", "N", {
    form: "integer",
    field: ["node", "slots"],
    about: "maximum number of jobs running at once",
  }),
  flag("processes", "N", {
    form: "integer",
    field: ["node", "processes"],
    about: "number of node processes on one HTTP port (not with SQLite); auto: one per core",
  }),
  flag("cluster-name", "NAME", {
    field: ["cluster", "name"],
    about: "the store records it, and refuses nodes with another name or none",
  }),
  flag("store", "URL", {
    field: ["store", "url"],
    about: "sqlite:PATH, redis://…, postgres://… or mongodb://…",
  }),
  flag("accept-data-loss", null, {
    form: "switch",
    field: ["store", "acceptDataLoss"],
    about: "use a store that can lose jobs, such as a Redis without persistence",
  }),
  flag("handlers", "DIR", {
    field: ["handlers", "dir"],
    about: "folder of handler modules (default: handlers)",
  }),
  flag("workers", "N", {
    form: "integer",
    field: ["executors", "workers"],
    about: "number of sandboxes",
  }),
  flag("log-level", "LEVEL", { field: ["log", "level"], about: "debug, info, warn or error" }),
  flag("insecure", null, {
    form: "switch",
    field: ["security", "insecure"],
    about: "allow access from other machines without API keys",
  }),
  flag("help", null, { form: "switch", about: "show this help" }),
];

/** The variable of a flag. */
export function variableOf(name: string): string {
  return `ORRERY_${name.toUpperCase().replaceAll("-", "_")}`;
}

/** A value from outside the file. `source`: its flag or variable, `--http` or `ORRERY_HTTP`. */
export interface Setting {
  readonly flag: Flag;
  readonly source: string;
  readonly value: unknown;
}

const OPTIONS = Object.fromEntries(
  FLAGS.map((
    { name, form },
  ) => [name, { type: form === "switch" ? "boolean" : "string" } as const]),
);

/** Reads the command line: `--flag value`, `--flag=value`, switches. Each at most once. */
export function parseArguments(args: readonly string[]): {
  readonly settings: readonly Setting[];
  readonly problems: readonly Problem[];
} {
  const settings: Setting[] = [];
  const problems: Problem[] = [];
  // The strict mode would stop at the first problem.
  const { tokens } = parseArgs({ args: [...args], options: OPTIONS, strict: false, tokens: true });
  for (const token of tokens) {
    const path = token.kind === "option" ? token.rawName : args[token.index]!;
    const found = FLAGS.find(({ name }) => `--${name}` === path);
    if (token.kind !== "option" || found === undefined) {
      // The value of an unknown flag is not reported separately.
      const before = args[token.index - 1];
      const isValue = token.kind === "positional" && before?.startsWith("--") &&
        problems.at(-1)?.path === before;
      if (!isValue) problems.push({ path, message: "unknown flag; see --help" });
    } else if (settings.some((one) => one.flag === found)) {
      problems.push({ path, message: "is given twice" });
    } else if (
      found.form === "switch" || token.inlineValue || token.value?.startsWith("--") === false
    ) {
      settings.push(settingOf(found, path, token.value ?? "true"));
    } else {
      // The parser has taken the next flag as the value.
      const rest = parseArguments(args.slice(token.index + 1));
      problems.push({ path, message: `needs a value: ${found.value}` }, ...rest.problems);
      return { settings: [...settings, ...rest.settings], problems };
    }
  }
  return { settings, problems };
}

/**
 * Reads the environment; empty variables count as absent. Files of variables that Windows saved leave a `\r` at the end
 * of each value, and a byte order mark before the first name.
 */
export function readEnvironment(env: Readonly<Record<string, string | undefined>>): Setting[] {
  return FLAGS.flatMap((one) => {
    const source = variableOf(one.name);
    const text = (env[source] ?? env[`\uFEFF${source}`])?.trim();
    if (text === undefined || text === "" || one.name === "help") return [];
    return [settingOf(one, source, text)];
  });
}

/** The text of `--help`. */
export function helpText(): string {
  const lines = FLAGS.map((one) => {
    const left = one.value === null ? `--${one.name}` : `--${one.name} ${one.value}`;
    const where = one.field === null ? "" : `  [${variableOf(one.name)}, ${one.field.join(".")}]`;
    return `  ${left.padEnd(20)} ${one.about}${where}`;
  });
  return [
    "Usage: orrery node [flags]      (in a checkout: deno task node [flags])",
    "",
    ...lines,
    "",
  ].join("\n") +
    "\nFlags override environment variables, which override cluster.json.\nAll fields: " +
    "docs/reference/configuration.md\n";
}

function flag(
  name: string,
  value: string | null,
  rest: { form?: Flag["form"]; field?: Flag["field"]; about: string },
): Flag {
  return { name, value, form: rest.form ?? "text", field: rest.field ?? null, about: rest.about };
}

/** Text that can't be converted stays text: the schema then reports it. */
function settingOf(found: Flag, source: string, text: string): Setting {
  return { flag: found, source, value: valueOf(found, text) };
}

function valueOf(found: Flag, text: string): unknown {
  if (found.form === "list") {
    return text.split(",").map((part) => part.trim()).filter((p) => p !== "");
  }
  if (found.form === "integer") return /^-?\d+$/.test(text) ? Number(text) : text;
  if (found.form === "number") return /^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text;
  if (found.form === "switch") {
    return text === "true" || text === "1" ? true : text === "false" || text === "0" ? false : text;
  }
  return text;
}
