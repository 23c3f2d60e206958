/**
 * Install: builds each language's library from this checkout, and installs it with its pinned peer into
 * `data/bench-workers`, as an application would.
 * @module
 */
import { resolve } from "node:path";
import { ChildProcess } from "../harness/process.ts";
import { run } from "../harness/command.ts";

const SOURCES = resolve("bench/workers");
const FOLDER = resolve("data/bench-workers");

/** Starts a process with these arguments. */
export type Program = (...args: readonly (string | number)[]) => ChildProcess;

/** The workers of one language. */
interface Installed {
  /** The language's name and version. */
  readonly runtime: string;
  readonly orrery: Program;
  readonly peer: Program;
  readonly peerName: string;
  /** The program of applications.ts. */
  readonly application: Program;
}

/** `bare` is a program that loads no library. */
export async function installNode(): Promise<
  Pick<Installed, "runtime" | "orrery"> & { readonly bare: Program }
> {
  const cwd = `${FOLDER}/node`;
  await Deno.mkdir(cwd, { recursive: true });
  await run(["npm", "pack", "--silent", "--pack-destination", cwd], "sdk/npm");
  const { name, version } = JSON.parse(await Deno.readTextFile("sdk/npm/package.json"));
  // Otherwise npm keeps the build that it installed last time.
  await Deno.remove(`${cwd}/node_modules/${name}`, { recursive: true }).catch(() => {});
  await Deno.writeTextFile(`${cwd}/package.json`, "{}");
  const quiet = ["--no-audit", "--no-fund", "--no-package-lock"];
  await run(["npm", "install", ...quiet, `./${name}-${version}.tgz`], cwd);
  for await (const { name } of Deno.readDir(`${SOURCES}/node`)) {
    await Deno.copyFile(`${SOURCES}/node/${name}`, `${cwd}/${name}`);
  }
  return {
    runtime: `Node.js ${(await run(["node", "--version"])).slice(1)}`,
    orrery: program("node", `${cwd}/orrery.mjs`),
    bare: program("node", `${cwd}/bare.mjs`),
  };
}

/** With a commit, it installs the library of that commit, into an environment of its own. */
export async function installPython(
  commit?: string,
): Promise<Installed & { readonly python: string }> {
  const hash = commit && await run(["git", "rev-parse", "--verify", commit]);
  const folder = `${FOLDER}/python${hash ? `-${hash}` : ""}`;
  const [python, requirements] = [`${folder}/bin/python`, `${SOURCES}/python/requirements.txt`];
  await run(["python3", "-m", "venv", folder]);
  const library = hash ? `${folder}/library.tar` : resolve("sdk/python");
  if (hash) await run(["git", "archive", `--output=${library}`, `${hash}:sdk/python`]);
  await run([python, "-m", "pip", "install", "-r", requirements, library]);
  return {
    python,
    runtime: await run([python, "--version"]),
    orrery: program(python, "-B", `${SOURCES}/python/orrery_main.py`),
    peer: program(python, "-B", `${SOURCES}/python/celery_main.py`),
    application: program(python, "-B", `${SOURCES}/python/application.py`),
    peerName: `Celery ${/^celery==(\S+)/m.exec(await Deno.readTextFile(requirements))?.[1]}`,
  };
}

/** `fleet` runs many idle workers. */
export async function installGo(): Promise<Installed & { readonly fleet: Program }> {
  const cwd = `${SOURCES}/go`;
  await run(["go", "build", "-o", `${FOLDER}/go/`, "./..."], cwd);
  return {
    runtime: (await run(["go", "env", "GOVERSION"])).replace("go", "Go "),
    orrery: program(`${FOLDER}/go/orrery`),
    peer: program(`${FOLDER}/go/asynq`),
    peerName: `asynq ${/asynq v(\S+)/.exec(await Deno.readTextFile(`${cwd}/go.mod`))?.[1]}`,
    application: program(`${FOLDER}/go/postgres`),
    fleet: program(`${FOLDER}/go/fleet`),
  };
}

function program(command: string, ...first: readonly string[]): Program {
  return (...args) => new ChildProcess([...first, ...args.map(String)], {}, command);
}
