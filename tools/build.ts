/**
 * Build: `deno task build [npm|python|bullmq] [--out FOLDER]` builds the packages of a release, and prints their paths.
 *
 * It runs `npm pack` and `pip wheel`, as users do. It imports no package, because a fresh clone has none.
 * @module
 */
import { spawnSync } from "node:child_process";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { versionMismatches } from "./versions.ts";

interface Builder {
  readonly kind: string;
  /** Runs in each of the folders, with the destination as its last argument. */
  readonly command: readonly [string, ...string[]];
  readonly folders: readonly string[];
}

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const USAGE = "Usage: deno task build [npm|python|bullmq] [--out FOLDER]";
const NPM_PACK = ["npm", "pack", "--loglevel=warn", "--pack-destination"] as const;
/** Scripts read the printed paths by their position, so a new package gets a new kind, at the end. */
const BUILDERS: readonly Builder[] = [
  { kind: "npm", command: NPM_PACK, folders: ["sdk/npm", "."] },
  {
    kind: "python",
    command: ["python3", "-m", "pip", "wheel", "--quiet", "--no-deps", ".", "--wheel-dir"],
    folders: ["sdk/python", "sdk/python-server"],
  },
  { kind: "bullmq", command: NPM_PACK, folders: ["sdk/npm-bullmq"] },
];

/** Builds the package in `folder`, and returns its path. `out` only ever gets complete files. */
function build({ command: [program, ...args] }: Builder, folder: string, out: string): string {
  Deno.mkdirSync(out, { recursive: true });
  const staging = Deno.makeTempDirSync({ dir: out, prefix: ".building-" });
  try {
    const options = { cwd: join(ROOT, folder), encoding: "utf8" } as const;
    const { error, status, stdout, stderr } = spawnSync(program, [...args, staging], options);
    const [file] = Deno.readDirSync(staging);
    if (status !== 0 || file === undefined) {
      const reason = error ? `Is ${program} installed? ${error.message}` : stdout + stderr;
      throw new Error(`${program} could not build ${options.cwd}:\n${reason}`);
    }
    Deno.renameSync(join(staging, file.name), join(out, file.name));
    return join(out, file.name);
  } finally {
    Deno.removeSync(staging, { recursive: true });
  }
}

function main(): void {
  const { positionals: kinds, values } = parseArgs({
    args: Deno.args,
    allowPositionals: true,
    options: { out: { type: "string" }, help: { type: "boolean" } },
  });
  if (values.help) return console.log(USAGE);
  const builders = BUILDERS.filter(({ kind }) => kinds.length === 0 || kinds.includes(kind));
  if (builders.length < kinds.length) throw new Error(USAGE);
  const mismatches = versionMismatches(ROOT);
  if (mismatches.length > 0) throw new Error([...mismatches, "Nothing was built."].join("\n"));

  const out = resolve(ROOT, values.out ?? "artefacts/packages");
  for (const builder of builders) {
    for (const folder of builder.folders) console.log(build(builder, folder, out));
  }
}

try {
  main();
} catch (error) {
  console.error((error as Error).message);
  Deno.exit(1);
}
