/**
 * InitCommand: `init [DIR]`: a first handler, its test, `cluster.json`, and the lines of `package.json` that run them.
 *
 * Invariant: cli.IN1. What is there stays as it is: it may be repeated in any project.
 * @module
 */
import { existsSync } from "node:fs";
import { readTextFileIfAny } from "../../runtime/files/text_file_driver.ts";
import { EXIT, type ProgramCommand } from "../command.ts";
import { DEFAULTS, FOR_NODE, FOR_WORKER, type Template } from "./init_templates.ts";

/** A project with one of these may have jobs or handlers that other defaults would change (cli.IN1). */
const SIGNS_OF_USE = ["cluster.json", "handlers", ".orrery", "data/orrery.db"];
const INSTALL_NOTE =
  'They need Orrery in this project, installed from git or a tarball: "orrery" on npm is another project.';
/** What `npm init` writes for want of anything better. */
const NO_TEST = /no test specified/;

/** The command. */
export const INIT_COMMAND: ProgramCommand = {
  takes: "[DIR]",
  summary: "create an example handler, its test and npm scripts (works offline)",
  options: ["with-worker"],
  examples: ["init", "init --with-worker"],
  run: ({ operands: [dir = "."], values }, world) => {
    const { files, scripts, usage } = values["with-worker"] ? FOR_WORKER : FOR_NODE;
    world.print(writeDefaults(dir));
    for (const [name, text] of Object.entries(files)) {
      const written = writeNew(`${dir}/${name}`, text);
      world.print(written ? `created ${name}` : `${name} already exists: left unchanged`);
    }
    world.print(extendManifest(`${dir}/package.json`, scripts));
    world.print(usage);
    world.print(INSTALL_NOTE);
    return Promise.resolve(EXIT.done);
  },
};

/** Gives a new project the recommended defaults; says what was done. */
function writeDefaults(dir: string): string {
  const sign = SIGNS_OF_USE.find((name) => existsSync(`${dir}/${name}`));
  if (sign !== undefined) {
    return `${sign} already exists, so the node's settings are left unchanged: ` +
      `we recommend "defaults": "${DEFAULTS}" in cluster.json; see docs/new-project.md`;
  }
  writeNew(`${dir}/cluster.json`, `${JSON.stringify({ defaults: DEFAULTS }, null, 2)}\n`);
  return "created cluster.json";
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
function extendManifest(path: string, wanted: Template["scripts"]): string {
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
