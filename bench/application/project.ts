/**
 * Project: an application's folder, `data/bench-app`, with this checkout's package and the peers installed by npm.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { arch, platform } from "node:process";
import { esbuild } from "../../tools/bundle/deps.ts";
import { run } from "../harness/command.ts";

/** The project's folder. */
export const PROJECT = resolve("data/bench-app");

const PROGRAM_PATH = "node_modules/orrery/bin/orrery.cjs";

/** The installed program `orrery`. */
export const PROGRAM = `${PROJECT}/${PROGRAM_PATH}`;

/** A version of the package, with a project of its own. The programs in it are always those of this checkout. */
export interface Build {
  readonly project: string;
  /** Absent: this checkout, with its uncommitted changes. */
  readonly commit?: string;
  /** For the titles of its figures. */
  readonly suffix: string;
}

export const CHECKOUT: Build = { project: PROJECT, suffix: "" };

/** This checkout, and then the commit of `--against`. */
export function buildsOf({ against }: { readonly against: string | undefined }): Build[] {
  if (against === undefined) return [CHECKOUT];
  return [CHECKOUT, { project: `${PROJECT}-against`, commit: against, suffix: ` at ${against}` }];
}

/** The program alone: the package that usually installs it also reports the installation to a third party. */
export const RESTATE_SERVER = `@restatedev/restate-server-${platform}-${arch}`;
export const RESTATE_VERSION = "1.8.1";

/** The peers' packages. */
export const PEERS = {
  "@agendajs/mongo-backend": "4.0.6",
  "@dbos-inc/dbos-sdk": "5.3.0",
  "@restatedev/restate-sdk": "1.18.4",
  "@restatedev/restate-sdk-clients": "1.18.4",
  [RESTATE_SERVER]: RESTATE_VERSION,
  "agenda": "6.2.9",
  "bee-queue": "2.0.0",
  "bullmq": "6.9.14",
  "graphile-worker": "0.18.1",
  "ioredis": "6.2.0",
  "mongodb": "7.10.1",
  "pg": "8.23.1",
  "pg-boss": "12.45.0",
} as const;

/** Programs of the project, and their sources below `bench/`. Files in `handlers/` are the nodes' handlers. */
const PROGRAMS = {
  "main": "application/program/main.ts",
  "delay_proxy": "application/program/delay_proxy.ts",
  "handlers/work": "application/program/handler.ts",
  "handlers/empty": "orrery/handlers/bench_worker.ts",
  "handlers/lag": "orrery/handlers/bench_lag.ts",
  "workflows": "application/program/workflow_main.ts",
  "workflow-handlers/workflows": "application/program/workflow_handlers.ts",
  "width_test_file": "width/program/test_file.ts",
  "size": "application/program/size_main.ts",
  "tenants": "application/program/tenants_main.ts",
} as const;

/** Packs and installs the package, unless the installed one is of the same sources, and builds the programs. */
export async function installProject({ project, commit }: Build): Promise<void> {
  await Deno.mkdir(project, { recursive: true });
  const [wanted, mark] = [await fingerprint(commit), `${project}/installed`];
  if (!existsSync(mark) || await Deno.readTextFile(mark) !== wanted) {
    console.error(`Packing and installing ${commit ?? "the package"}`);
    const packed = await (commit === undefined ? pack(".", project) : packCommit(commit, project));
    const dependencies = { ...PEERS, orrery: `file:${packed}` };
    const manifest = { private: true, type: "module", dependencies };
    await Deno.writeTextFile(`${project}/package.json`, JSON.stringify(manifest));
    // Otherwise npm keeps the build that it installed last time.
    for (const old of ["node_modules/orrery", "node_modules/.package-lock.json"]) {
      await Deno.remove(`${project}/${old}`, { recursive: true }).catch(() => {});
    }
    const flags = ["--no-audit", "--no-fund", "--no-package-lock", "--prefer-offline"];
    await run(["npm", "install", ...flags], project);
    await Deno.writeTextFile(mark, wanted);
  }
  await esbuild.build({
    entryPoints: Object.entries(PROGRAMS).map(([out, source]) => ({ out, in: `bench/${source}` })),
    outdir: project,
    bundle: true,
    platform: "node",
    format: "esm",
    packages: "external",
  });
  await esbuild.stop();
}

/** Returns the name of the file that it has written to `project`. */
async function pack(source: string, project: string): Promise<string> {
  const output = await run(["npm", "pack", "--silent", "--pack-destination", project], source);
  return output.split("\n").at(-1)!;
}

async function packCommit(commit: string, project: string): Promise<string> {
  const source = await Deno.makeTempDir({ prefix: "orrery-bench-source-" });
  try {
    await run(["git", "archive", `--output=${source}/source.tar`, commit]);
    await run(["tar", "-xf", "source.tar"], source);
    return await pack(source, project);
  } finally {
    await Deno.remove(source, { recursive: true });
  }
}

/** The command of Deno that the installed `orrery node` turns into. */
export async function installedCommand({ project }: Build): Promise<[string, ...string[]]> {
  const script = `process.execve = (_, words) => process.exit(console.log(JSON.stringify(words)));
    require(process.argv[1]);`;
  return JSON.parse(await run(["node", "-e", script, `${project}/${PROGRAM_PATH}`, "node"]));
}

/** Makes the scenarios that are shared with the tests start their nodes from this build. */
export async function useInScenarios(build: Build): Promise<void> {
  Deno.env.set("TEST_NODE_COMMAND", JSON.stringify(await installedCommand(build)));
}

/** Changes with the peers, and with the commit or else every file of the checkout outside `bench/`. */
async function fingerprint(commit: string | undefined): Promise<string> {
  const hash = createHash("sha256").update(JSON.stringify(PEERS));
  if (commit !== undefined) {
    return hash.update(await run(["git", "rev-parse", "--verify", commit])).digest("hex");
  }
  const files = await run(["git", "ls-files", "-co", "--exclude-standard", "--", ".", ":!bench"]);
  for (const file of files.split("\n").sort()) {
    if (!file.endsWith(".md") && existsSync(file)) {
      hash.update(file).update(Deno.readFileSync(file));
    }
  }
  return hash.digest("hex");
}
