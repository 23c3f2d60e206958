/**
 * ExecutorOptions of a node: what its configuration says about running attempts.
 * @module
 */
import type { ExecutorOptions } from "../../executor/options.ts";
import { hasRole } from "../../config/roles.ts";
import type { Config } from "../../config/schema.ts";

/** Folders that are searched when the configuration names none. */
const USUAL_DIRS = ["handlers", "examples/handlers"] as const;

/** The options of this instance's executor. */
export function executorOptionsOf(
  config: Config,
  { boot, own }: Required<Pick<ExecutorOptions, "boot" | "own">>,
): ExecutorOptions {
  const { handlers, executors, node, secrets } = config;
  const sandboxes = hasRole(config, "worker") ? executors.workers : 0;
  const dir = handlers.dir ?? USUAL_DIRS.find(isFolder);
  return {
    handlersDir: dir ?? USUAL_DIRS[0],
    handlersDirOptional: dir === undefined,
    permissionsCap: handlers.permissionsCap,
    inlineAllowed: handlers.inline,
    handlerDefaults: {
      timeoutMs: handlers.timeoutMs,
      idleTimeoutMs: handlers.idleTimeoutMs,
    },
    sandboxes,
    dedicatedSandboxes: executors.dedicatedWorkers,
    heapMiB: executors.heapMiB,
    commandAllow: executors.command.allow,
    httpAllowPrivate: executors.http.allowPrivate === true,
    egress: config.egress,
    secrets,
    node: node.id,
    boot,
    own,
  };
}

function isFolder(path: string): boolean {
  try {
    return Deno.statSync(path).isDirectory;
  } catch {
    return false;
  }
}
