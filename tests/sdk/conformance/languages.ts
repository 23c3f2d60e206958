/**
 * Languages: how each language's program is built and started, and which tools check its library.
 * @module
 */
import { createHash } from "node:crypto";
import { isInstalled } from "../../../tools/programs.ts";
import { ROOT } from "../../support/node_process.ts";
import { folderOfRun, prepareOnce } from "../../support/prepared_folder.ts";

/** One client and worker. */
export interface Language {
  readonly name: string;
  /** It is skipped without this program. */
  readonly needs: string;
  /** Builds the program of the source at `root` in `folder`, and returns the command that starts it. */
  build(folder: string, root: string): Promise<readonly string[]>;
  /** Further settings of the program. */
  readonly settings?: Readonly<Record<string, unknown>>;
}

export const PYTHON = `${ROOT}sdk/python`;
export const GO = `${ROOT}sdk/go`;

/** Runs a command and returns its output. Rejects with the output if it fails. */
export async function run(
  [program, ...args]: readonly string[],
  { cwd = ROOT, env = {} }: { readonly cwd?: string; readonly env?: Record<string, string> } = {},
): Promise<string> {
  const ended = await new Deno.Command(program!, { args, cwd, env, stdin: "null" }).output();
  const output = new TextDecoder().decode(ended.stdout) + new TextDecoder().decode(ended.stderr);
  if (!ended.success) throw new Error(`${program} ${args.join(" ")} failed:\n${output}`);
  return output;
}

/** Runs pip, but not through pyenv's shim, which rewrites its folder after an install: two at once can fail. */
export async function pip(args: readonly string[]): Promise<void> {
  const interpreter = await run(["python3", "-c", "import sys; print(sys.executable)"]);
  await run([interpreter.trim(), "-m", "pip", ...args]);
}

/** The interpreter of an environment with the pinned tools. */
export function pythonWithTools(): Promise<string> {
  return pythonWith("python3", [`${PYTHON}/requirements-dev.txt`]);
}

/** The interpreter of an environment of `program` with these files' requirements. It is kept for later runs. */
export async function pythonWith(program: string, files: readonly string[]): Promise<string> {
  const hash = createHash("sha1").update(files.map((file) => Deno.readTextFileSync(file)).join(""))
    .update(await run([program, "--version"])).digest("hex");
  const folder = `${ROOT}.cache/python-${hash.slice(0, 12)}`;
  const python = `${folder}/bin/python`;
  await prepareOnce(folder, async () => {
    await run([program, "-m", "venv", folder]);
    const requirements = files.flatMap((file) => ["--requirement", file]);
    await run([python, "-m", "pip", "install", "--quiet", "--no-compile", ...requirements]);
  });
  return python;
}

/** Installs the package as users do, so that the tests miss whatever its wheel lacks. */
async function installPython(folder: string, root: string): Promise<readonly string[]> {
  const python = `${folder}/venv/bin/python`;
  await run(["python3", "-m", "venv", "--without-pip", `${folder}/venv`]);
  await pip(["--python", python, "install", "--quiet", `${root}sdk/python`]);
  return [python, `${root}sdk/python/tests/conformance.py`];
}

/** Uses the bundler of that source, which knows its heartbeat thread. */
async function bundleNode(folder: string, root: string): Promise<readonly string[]> {
  const entry = "tests/sdk/conformance/node/main.ts";
  const code =
    `import { bundleForNode } from "./tools/sdk/bundle.ts"; await bundleForNode(...Deno.args);`;
  await run([Deno.execPath(), "eval", code, entry, `${folder}/main.mjs`], { cwd: root });
  return ["node", `${folder}/main.mjs`];
}

async function buildGo(folder: string, root: string): Promise<readonly string[]> {
  await run(["go", "build", "-o", folder, "./internal/conformance"], { cwd: `${root}sdk/go` });
  return [`${folder}/conformance`];
}

const ALL: readonly Language[] = [
  { name: "node", needs: "node", build: bundleNode },
  { name: "python", needs: "python3", build: installPython },
  { name: "python-async", needs: "python3", build: installPython, settings: { async: true } },
  { name: "go", needs: "go", build: buildGo },
];

/** The command of a language's program from the source at `root`. Each is built once in a run of the tests. */
export function commandOf({ build }: Language, root = ROOT): Promise<readonly string[]> {
  const source = createHash("sha1").update(root).digest("hex").slice(0, 12);
  const folder = `${folderOfRun()}/${build.name}-${source}`;
  return prepareOnce(folder, () => build(folder, root));
}

const asked = Deno.env.get("ORRERY_SDKS")?.split(",") ?? ALL.map(({ name }) => name);
const unknown = asked.filter((name) => !ALL.some((one) => one.name === name));
if (unknown.length > 0) throw new Error(`ORRERY_SDKS names an unknown language: ${unknown}`);

/** Those that `ORRERY_SDKS` names, or all, as far as they are installed. */
export const LANGUAGES = ALL.filter(({ name, needs }) =>
  asked.includes(name) && isInstalled(needs)
);

/** The options of a test that needs this language. */
export function ignoredWithout(language: string): { readonly ignore: boolean } {
  return { ignore: !LANGUAGES.some(({ name }) => name === language) };
}
