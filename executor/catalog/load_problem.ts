/**
 * LoadProblem: explains why a handler file could not be imported, and what to do about it.
 *
 * Intuition: Deno's errors are written for the user who starts a program. Here they are translated for the author of a
 * file, who has to declare a permission, install a package or fix the code. An unknown error is shown as it is, with
 * its place.
 * @module
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { decodedUrl } from "../stack_url.ts";
import { projectOf } from "../project/project.ts";
import type { FoundModule } from "./catalog.ts";
import type { ReadResult } from "./describe_files.ts";
import { type HandlerFile, rootOf } from "./discovery.ts";

/** An error as copied from the sandbox. */
export interface LoadError {
  readonly name: string;
  readonly message: string;
  readonly stack?: string;
}

/** The place of an error. */
interface Place {
  readonly file: string;
  readonly line: string;
  readonly column: string;
}

/**
 * A pattern for an error's message, and its translation; the place is added. `install`: the command that installs a
 * package, without its name.
 */
type Rule = readonly [RegExp, (found: readonly string[], install: string) => string];

const NPM_INSTALL = "npm install ";
const PLACE = /(?:\bat |\()(file:\/\/.+?):(\d+):(\d+)/;
const PLACES = new RegExp(PLACE, "g");
/** The folders of the code that imports handlers. */
const OWN_FOLDERS = ["../", "../../handler/"].map((path) =>
  decodedUrl(new URL(path, import.meta.url).href)
);
/** Colours, and what is added to the URL of a compiled module. */
const MARKS = new RegExp(`${String.fromCharCode(27)}\\[\\d+m|\\.mjs\\?\\d+(&\\w+)?`, "g");
/** The line of code that Deno shows with an error, and its hints. */
const ADDITIONS = /\n\s*(\||\d+ \||hint:|at |\d+: )[\s\S]*$/;
/** A handler's name in a definition. */
const NAME = /\bname\s*:\s*["'`]([^"'`\n]{1,200})["'`]/g;
/** A package's name without its version. */
const PACKAGE = /^(?:npm:\/?)?((?:@[^/]+\/)?[^/@]+)/;
const OWN_PACKAGE = /^orrery(-sdk)?$/;

const RULES: readonly Rule[] = [
  [/^Import "([^"]+)" not a dependency/, ([, name = ""], install) => missingPackage(name, install)],
  [
    /^Could not (?:resolve "([^"]+)", but found|find a matching package for '([^']+)')/,
    ([, listed, wanted], install) => missingPackage(listed ?? wanted ?? "", install),
  ],
  [
    /^npm package '([^']+)' does not exist/,
    ([, name]) => `there is no package named \`${name}\`: correct the import`,
  ],
  [
    /^Could not find npm package '([^']+)' matching '([^']+)'/,
    ([, name, version]) => `the package \`${name}\` has no version ${version}`,
  ],
  [/Module not found "([^"]+)"/, ([, file]) => `it imports ${file}, which does not exist`],
  [
    /The requested module '([^']+\.json)' does not provide/,
    ([, file]) => `it imports ${file} without \`with { type: "json" }\``,
  ],
  [
    /The requested module '([^']+)' does not provide an export named '([^']+)'/,
    ([, module, name]) => `${module} has no export named \`${name}\``,
  ],
  [
    /^Requires (\w+) access(?: to "([^"]+)")?/,
    ([, kind = "", what]) => missingPermission(kind, what),
  ],
];

/** The problem of `file`, on one line; other files in the handlers folder are named by their paths in it. */
export function loadProblem(
  error: LoadError,
  file: HandlerFile,
  install: string = NPM_INSTALL,
): string {
  const message = error.message.replaceAll(MARKS, "");
  const noise = [ADDITIONS, /^(?:Syntax|Type)Error: /, PLACE];
  const text = noise.reduce((left, part) => left.replace(part, ""), message).trim();
  const place = placeOf(error);
  const where = place ? ` (${place.file}, line ${place.line}, column ${place.column})` : "";
  const root = rootOf(file);
  return `${tell(error, { message, text, install })}${where}`.replaceAll(root, "").replaceAll(
    decodedUrl(root),
    "",
  );
}

function tell(
  { name }: LoadError,
  { message, text, install }: Record<"message" | "text" | "install", string>,
): string {
  for (const [pattern, told] of RULES) {
    const found = pattern.exec(text);
    if (found) return told(found, install);
  }
  const isSyntax = name === "SyntaxError" || message.startsWith("SyntaxError: ");
  return isSyntax ? `syntax error: ${text}` : `importing it failed: ${name}: ${text}`;
}

/** The problem of a file that could not be read, and the names of handlers in its text. */
export async function readProblem(
  file: HandlerFile,
  result: Exclude<ReadResult, { readonly kind: "described" }>,
): Promise<FoundModule["outcome"]> {
  const text = await Deno.readTextFile(new URL(file.url)).catch(() => "");
  const install = await installerOf(file);
  const names = Array.from(text.matchAll(NAME), ([, name = ""]) => name);
  return { kind: "failed", problem: problemOf(result, file, install), names: [...new Set(names)] };
}

function problemOf(
  result: Exclude<ReadResult, { readonly kind: "described" }>,
  file: HandlerFile,
  install: string,
): string {
  switch (result.kind) {
    case "failed":
      return loadProblem(result.error, file, install);
    case "lost":
      return `importing it crashed its sandbox: ${result.why}`;
    case "late": {
      const seconds = Math.round(result.afterMs / 1_000);
      return result.what === "fetch"
        ? `its imports could not be fetched within ${seconds} s`
        : `its top-level code did not finish within ${seconds} s: move slow work into \`run\``;
    }
  }
}

/** The command that installs packages for `file`: Deno's, if its project only uses Deno. */
async function installerOf({ url }: HandlerFile): Promise<string> {
  try {
    const { dir } = await projectOf(dirname(fileURLToPath(url)));
    const names = new Set((await Array.fromAsync(Deno.readDir(dir))).map(({ name }) => name));
    const isDeno = names.has("deno.json") || names.has("deno.jsonc");
    return isDeno && !names.has("package.json") ? "deno add npm:" : NPM_INSTALL;
  } catch {
    return NPM_INSTALL; // There is no project yet: the command creates one.
  }
}

function missingPackage(specifier: string, install: string): string {
  const name = PACKAGE.exec(specifier)?.[1] ?? specifier;
  if (OWN_PACKAGE.test(name)) {
    return `the package \`${name}\` is not installed: install it in the folder of the handlers from ` +
      "Orrery's repository or a tarball, not by its name, which on npm is not ours";
  }
  return `the package \`${name}\` is not installed: run \`${install}${name}\` in the folder of the handlers`;
}

function missingPermission(kind: string, what: string | undefined): string {
  const touched = kind === "env"
    ? `reads ${what === undefined ? "the environment" : `\`${what}\` from the environment`}`
    : `uses \`${kind}\`${what === undefined ? "" : ` on "${what}"`}`;
  return `its top-level code ${touched} (NotCapable): add \`${kind}\` to its \`permissions\`, or ` +
    "move the code into `run` if only jobs need it";
}

/** The first place in the error's texts outside of the code that imports handlers. */
function placeOf({ message, stack = "" }: LoadError): Place | undefined {
  for (const text of [message, stack]) {
    for (
      const [, file = "", line = "", column = ""] of text.replaceAll(MARKS, "").matchAll(PLACES)
    ) {
      const isOwn = OWN_FOLDERS.some((folder) => decodedUrl(file).startsWith(folder));
      if (!isOwn) return { file, line, column };
    }
  }
  return undefined;
}
