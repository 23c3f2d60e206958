/**
 * InitCommand: `init [DIR]`: a first handler, its test, `cluster.json`, `AGENTS.md`, and except for Python the lines of
 * `package.json` that run them.
 *
 * Invariant: cli.IN1. What is there stays as it is: it may be repeated in any project.
 * @module
 */
import { existsSync, readdirSync } from "node:fs";
import { readTextFileIfAny } from "../../runtime/files/text_file_driver.ts";
import { IS_FROM_PIP, RECOMMENDED_INIT } from "../../runtime/installation_driver.ts";
import { EXIT, type ProgramCommand, type Values } from "../command.ts";
import { FOR_PYTHON, PYTHON_RULES } from "./init_python.ts";
import { JAVASCRIPT_RULES, rulesFor } from "./init_rules.ts";
import { FOR_NODE, FOR_TYPESCRIPT_WORKER, FOR_WORKER, type Template } from "./init_templates.ts";

/** A project with one of these may have jobs or handlers that a timeout would end (cli.IN1). */
const SIGNS_OF_USE = ["cluster.json", "handlers", ".orrery", "data/orrery.db"];
const SETTINGS = { handlers: { idleTimeout: "10m" } };
const RULES_FILE = "AGENTS.md";
const INSTALL_NOTE =
  'They need Orrery in this project, installed from git or a tarball: "orrery" on npm is another project.';
const PYTHON_NOTE =
  'They need pytest, and Orrery\'s library from a clone or a wheel: "orrery" on PyPI is another project.';
const PIP_NOTE = "These files need Node.js. For a project in Python, run `orrery init --python`.";
const EXAMPLES = ["init", "init --with-worker", "init --typescript", "init --python"];
/** What `npm init` writes for want of anything better. */
const NO_TEST = /no test specified/;

/** The command. */
export const INIT_COMMAND: ProgramCommand = {
  takes: "[DIR]",
  summary: "create an example handler and its test; in Python with --python (works offline)",
  details:
    `It also writes ${RULES_FILE}, with the rules for coding assistants. It never changes an ` +
    `existing ${RULES_FILE}. Nor does it change other files, except to add scripts to package.json.`,
  options: ["with-worker", "typescript", "python"],
  examples: [RECOMMENDED_INIT, ...EXAMPLES.filter((one) => one !== RECOMMENDED_INIT)],
  run: ({ operands: [dir = "."], values }, world) => {
    const inJavaScript = values["with-worker"] ? FOR_WORKER : FOR_NODE;
    const forNodeJs = values.typescript ? FOR_TYPESCRIPT_WORKER : inJavaScript;
    const template = values.python ? FOR_PYTHON : forNodeJs;
    if (values.python) checkForPython(dir, values);
    const { files, needs, scripts, usage } = template;
    world.print(writeSettings(dir));
    for (const [name, text] of Object.entries(files)) {
      const [path, need] = [`${dir}/${name}`, needs?.[name]];
      const kept = `${name} already exists: left unchanged`;
      if (writeNew(path, text)) world.print(`created ${name}`);
      else world.print(need && readTextFileIfAny(path) !== text ? `${kept}. ${need}` : kept);
    }
    world.print(
      writeRules(dir, rulesFor(template, values.python ? PYTHON_RULES : JAVASCRIPT_RULES)),
    );
    if (scripts !== undefined) world.print(extendManifest(`${dir}/package.json`, scripts));
    world.print(usage);
    world.print(values.python ? PYTHON_NOTE : INSTALL_NOTE);
    if (IS_FROM_PIP && !values.python) world.print(PIP_NOTE);
    return Promise.resolve(EXIT.done);
  },
};

/** Throws before anything is written. */
function checkForPython(dir: string, { typescript }: Values): void {
  if (typescript) throw new Error("--python and --typescript can't be used together");
  if (existsSync(`${dir}/jobs.py`)) { // (cli.IN1)
    throw new Error(
      "nothing was written, because a new package jobs/ would hide your jobs.py from Python. " +
        "Run init in an empty folder, and copy what you need",
    );
  }
}

/** Gives the handlers of a new project a timeout; says what was done. */
function writeSettings(dir: string): string {
  const sign = SIGNS_OF_USE.find((name) => existsSync(`${dir}/${name}`));
  if (sign !== undefined) {
    return `${sign} already exists, so the node's settings are left unchanged: ` +
      "give your handlers a timeout, or a job that hangs keeps its slot; see docs/context.md#timeouts";
  }
  writeNew(`${dir}/cluster.json`, `${JSON.stringify(SETTINGS, null, 2)}\n`);
  return "created cluster.json";
}

/** Says what was done. The project works without this file, so a folder that refuses it fails nothing. */
function writeRules(dir: string, rules: string): string {
  try {
    // Two names that differ only in case can't be checked out on macOS or Windows.
    const existing = readdirSync(dir).find((name) =>
      name.toLowerCase() === RULES_FILE.toLowerCase()
    );
    if (existing === undefined && writeNew(`${dir}/${RULES_FILE}`, rules)) {
      return `created ${RULES_FILE}`;
    }
    return `${existing ?? RULES_FILE} already exists: left unchanged. ` +
      "To copy Orrery's rules into it, run init in an empty folder";
  } catch (error) {
    return `${RULES_FILE} was not written: ${error instanceof Error ? error.message : error}`;
  }
}

/** False: there is such a file (cli.IN1). */
function writeNew(path: string, text: string): boolean {
  Deno.mkdirSync(path.slice(0, path.lastIndexOf("/")), { recursive: true });
  try {
    Deno.writeTextFileSync(path, text, { createNew: true });
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) return false;
    throw error;
  }
}

/** Adds the scripts that are missing; says what was done. */
function extendManifest(path: string, wanted: NonNullable<Template["scripts"]>): string {
  const before = readTextFileIfAny(path);
  const manifest = before === undefined
    ? { private: true, type: "module" }
    : parseManifest(path, before);
  const scripts: Record<string, string> = { ...manifest.scripts };
  const added = Object.entries(wanted).filter(([name]) =>
    scripts[name] === undefined || NO_TEST.test(scripts[name])
  );
  if (added.length === 0) return "package.json already has these scripts: left unchanged";
  Object.assign(scripts, Object.fromEntries(added));
  const indent = /^[ \t]+/m.exec(before ?? "")?.[0] ?? "  ";
  Deno.writeTextFileSync(path, `${JSON.stringify({ ...manifest, scripts }, null, indent)}\n`);
  const names = new Intl.ListFormat("en-GB").format(added.map(([name]) => name));
  return `added scripts to package.json: ${names}`;
}

function parseManifest(path: string, text: string) {
  try {
    return JSON.parse(text);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new Error(`${path} is not JSON: ${why}`);
  }
}
