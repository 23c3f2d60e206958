/**
 * Project: an application's folder, `data/bench-app`, with this checkout's package and the peers installed by npm.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { esbuild } from "../../tools/bundle/deps.ts";
import { run } from "../harness/command.ts";

/** The project's folder. */
export const PROJECT = resolve("data/bench-app");

/** The installed program `orrery`. */
export const PROGRAM = `${PROJECT}/node_modules/orrery/bin/orrery.cjs`;

/** The peers' packages. */
export const PEERS = {
  "@agendajs/mongo-backend": "4.0.3",
  "@dbos-inc/dbos-sdk": "5.3.0",
  "agenda": "6.2.6",
  "bee-queue": "2.0.0",
  "bullmq": "6.7.0",
  "graphile-worker": "0.18.0",
  "ioredis": "6.0.0",
  "mongodb": "6.22.0",
  "pg": "8.23.1",
  "pg-boss": "12.38.0",
} as const;

/** Programs of the project, and their sources below `bench/`. Files in `handlers/` are the nodes' handlers. */
const PROGRAMS = {
  "main": "application/program/main.ts",
  "handlers/work": "application/program/handler.ts",
  "handlers/empty": "orrery/handlers/bench_worker.ts",
  "handlers/inline": "orrery/handlers/bench_inline.ts",
  "handlers/lag": "orrery/handlers/bench_lag.ts",
  "workflows": "application/program/workflow_main.ts",
  "workflow-handlers/workflows": "application/program/workflow_handlers.ts",
} as const;

/** Packs and installs the package, unless the installed one is of the same sources, and builds the programs. */
export async function installProject(): Promise<void> {
  await Deno.mkdir(PROJECT, { recursive: true });
  const [wanted, mark] = [await fingerprint(), `${PROJECT}/installed`];
  if (!existsSync(mark) || await Deno.readTextFile(mark) !== wanted) {
    console.error("Packing and installing the package");
    const packed = await run(["npm", "pack", "--silent", "--pack-destination", PROJECT]);
    const dependencies = { ...PEERS, orrery: `file:${packed.split("\n").at(-1)}` };
    const manifest = { private: true, type: "module", dependencies };
    await Deno.writeTextFile(`${PROJECT}/package.json`, JSON.stringify(manifest));
    // Otherwise npm keeps the build that it installed last time.
    for (const old of ["node_modules/orrery", "node_modules/.package-lock.json"]) {
      await Deno.remove(`${PROJECT}/${old}`, { recursive: true }).catch(() => {});
    }
    const flags = ["--no-audit", "--no-fund", "--no-package-lock", "--prefer-offline"];
    await run(["npm", "install", ...flags], PROJECT);
    await Deno.writeTextFile(mark, wanted);
  }
  await esbuild.build({
    entryPoints: Object.entries(PROGRAMS).map(([out, source]) => ({ out, in: `bench/${source}` })),
    outdir: PROJECT,
    bundle: true,
    platform: "node",
    format: "esm",
    packages: "external",
  });
  await esbuild.stop();
}

/**
 * The command of Deno that the installed `orrery node` turns into. Before Node.js 22.15 it would run as a child, where
 * signals and measurements of memory would miss it.
 */
export async function installedCommand(): Promise<[string, ...string[]]> {
  const script = `process.execve = (_, words) => process.exit(console.log(JSON.stringify(words)));
    require(process.argv[1]);`;
  return JSON.parse(await run(["node", "-e", script, PROGRAM, "node"]));
}

/** Changes with the peers, and with every file of the checkout outside `bench/`. */
async function fingerprint(): Promise<string> {
  const hash = createHash("sha256").update(JSON.stringify(PEERS));
  const files = await run(["git", "ls-files", "-co", "--exclude-standard", "--", ".", ":!bench"]);
  for (const file of files.split("\n").sort()) {
    if (!file.endsWith(".md") && existsSync(file)) {
      hash.update(file).update(Deno.readFileSync(file));
    }
  }
  return hash.digest("hex");
}
