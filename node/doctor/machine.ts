/**
 * Machine: checks the limits and the environment that a node would inherit from this process.
 * @module
 */
import { hasRole, processCount } from "../../config/roles.ts";
import type { ConfigSources } from "../../config/load.ts";
import type { Config } from "../../config/schema.ts";
import { error, type Findings, mebibytes, note, ok, warning } from "../../runtime/finding.ts";

/** Files and sockets besides those of attempts: mostly clients and their streams. */
const OPEN_FILES_BASE = 2_048;
/** What a busy node needs besides its workers' heaps, MiB. */
const NODE_MIB = 384;

/** What a process may use. */
export interface MachineLimits {
  readonly openFiles: number;
  readonly memoryBytes: number;
}

/** Those of this process; of its container, if it is in one. */
export async function machineLimits(): Promise<MachineLimits> {
  // Through a shell: Deno only lets programs with all permissions read below /sys.
  const script = "ulimit -n; cd /sys/fs/cgroup; " +
    'cat memory.max ".$(sed -n "s/^0:://p" /proc/self/cgroup)/memory.max" memory/memory.limit_in_bytes';
  const { stdout } = await new Deno.Command("sh", { args: ["-c", script] }).output();
  const [openFiles = Infinity, ...memory] = new TextDecoder().decode(stdout).split("\n")
    .map((line) => Number(line) || Infinity);
  return { openFiles, memoryBytes: Math.min(Deno.systemMemoryInfo().total, ...memory) };
}

/** Open files and memory. */
export async function* checkLimits(config: Config, limits: () => Promise<MachineLimits>): Findings {
  const { openFiles, memoryBytes } = await limits();
  const files = OPEN_FILES_BASE + 2 * config.node.slots;
  yield openFiles >= files ? ok("open files", `up to ${openFiles}`) : warning(
    "open files",
    `a limit of ${openFiles} is too low for clients and ${config.node.slots} slots: allow at ` +
      `least ${files} (ulimit -n, LimitNOFILE)`,
  );
  const { workers, heapMiB } = config.executors;
  const needed = processCount(config.node) *
    (NODE_MIB + (hasRole(config, "worker") ? workers * heapMiB : 0)) * 2 ** 20;
  yield memoryBytes >= needed ? ok("memory", mebibytes(memoryBytes)) : warning(
    "memory",
    `the node and its workers may use ${mebibytes(needed)} of ${mebibytes(memoryBytes)}, and ` +
      "risk being killed: lower executors.workers or executors.heapMiB, or add memory",
  );
}

/** The handlers' folder, and variables that change where requests go and whom they trust. */
export async function* checkEnvironment(
  { handlers }: Config,
  env: ConfigSources["env"],
  isNodeRunning: boolean,
): Findings {
  const dir = handlers.dir ?? "handlers";
  if (!(await Deno.stat(dir).catch(() => null))?.isDirectory) {
    // A node that was started without the folder usually has workers instead.
    const say = handlers.dir !== null ? error : isNodeRunning ? note : warning;
    yield say(
      "handlers.dir",
      `there is no folder ${dir}, so jobs will wait unless a worker runs them: set --handlers DIR`,
    );
  }
  const valueOf = (name: string) => env[name] || env[name.toLowerCase()];
  const proxy = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"].find(valueOf);
  if (proxy !== undefined && !/127\.0\.0\.|^\*$/.test(valueOf("NO_PROXY") ?? "")) {
    yield warning(
      proxy,
      "requests to this machine go through the proxy, including their API keys: set " +
        "NO_PROXY=127.0.0.1,localhost",
    );
  }
  if (env["NODE_TLS_REJECT_UNAUTHORIZED"] === "0") {
    yield warning(
      "NODE_TLS_REJECT_UNAUTHORIZED",
      "this turns off certificate verification: remove it",
    );
  }
}
