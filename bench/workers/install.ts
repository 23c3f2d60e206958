/**
 * Install: builds each language's library from this checkout, and installs it with its pinned peer into
 * `data/bench-workers`, as an application would.
 * @module
 */
import { delimiter, dirname, resolve } from "node:path";
import { ChildProcess } from "../harness/process.ts";
import { PACKAGES } from "../peers/install.ts";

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
}

/** `bare` is a program that loads no library. */
export async function installNode(): Promise<Installed & { readonly bare: Program }> {
  const cwd = `${FOLDER}/node`;
  await Deno.mkdir(cwd, { recursive: true });
  await run(["npm", "pack", "--silent", "--pack-destination", cwd], "sdk/npm");
  const { name, version } = JSON.parse(await Deno.readTextFile("sdk/npm/package.json"));
  // Otherwise npm keeps the build that it installed last time.
  await Deno.remove(`${cwd}/node_modules/${name}`, { recursive: true }).catch(() => {});
  await Deno.writeTextFile(`${cwd}/package.json`, "{}");
  const peers = [`bullmq@${PACKAGES.bullmq}`, `ioredis@${PACKAGES.ioredis}`];
  const quiet = ["--no-audit", "--no-fund", "--no-package-lock"];
  await run(["npm", "install", ...quiet, `./${name}-${version}.tgz`, ...peers], cwd);
  for await (const { name } of Deno.readDir(`${SOURCES}/node`)) {
    await Deno.copyFile(`${SOURCES}/node/${name}`, `${cwd}/${name}`);
  }
  return {
    runtime: `Node.js ${(await run(["node", "--version"])).slice(1)}`,
    orrery: program("node", `${cwd}/orrery.mjs`),
    peer: program("node", `${cwd}/bullmq.mjs`),
    peerName: `BullMQ ${PACKAGES.bullmq}`,
    bare: program("node", `${cwd}/bare.mjs`),
  };
}

export async function installPython(): Promise<Installed> {
  const [python, requirements] = [
    `${FOLDER}/python/bin/python`,
    `${SOURCES}/python/requirements.txt`,
  ];
  await run(["python3", "-m", "venv", `${FOLDER}/python`]);
  await run([python, "-m", "pip", "install", "-r", requirements, resolve("sdk/python")]);
  return {
    runtime: await run([python, "--version"]),
    orrery: program(python, "-B", `${SOURCES}/python/orrery_main.py`),
    peer: program(python, "-B", `${SOURCES}/python/celery_main.py`),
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
    fleet: program(`${FOLDER}/go/fleet`),
  };
}

function program(command: string, ...first: readonly string[]): Program {
  return (...args) => new ChildProcess([...first, ...args.map(String)], {}, command);
}

/** Returns the command's output, or throws with its own message. */
async function run([command, ...args]: readonly [string, ...string[]], cwd = "."): Promise<string> {
  // The build of the npm package calls `deno`.
  const env = { PATH: `${dirname(Deno.execPath())}${delimiter}${Deno.env.get("PATH")}` };
  const output = await new Deno.Command(command, { args, cwd, env, stdin: "null" }).output();
  const [stdout, stderr] = [output.stdout, output.stderr].map((bytes) =>
    new TextDecoder().decode(bytes)
  );
  if (!output.success) {
    throw new Error(`${[command, ...args].join(" ")} failed:\n${stdout}${stderr}`);
  }
  return stdout!.trim();
}
