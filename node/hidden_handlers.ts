/**
 * HiddenHandlers: warns in the node's log of a worker's handlers that get no jobs, because the node has one of that name.
 * @module
 */
import type { ConnectedWorker, WorkerRegistry } from "../dispatch/workers/registry_driver.ts";
import type { Log } from "../runtime/telemetry/log.ts";

/** The result gets the names of the node's handlers whenever they are loaded. Each name is logged once. */
export function watchForHiddenHandlers(
  registry: WorkerRegistry,
  log: Log,
): (names: readonly string[]) => void {
  const logged = new Set<string>();
  let own = new Set<string>();
  const check = ({ worker }: ConnectedWorker) => {
    for (const { name } of worker.handlers) {
      if (!own.has(name) || logged.has(name)) continue;
      logged.add(name);
      log(
        "warn",
        `the worker ${worker.name ?? worker.id} gets no ${name} jobs from this node, which has ` +
          "a handler of that name itself: rename the worker's handler, or remove the node's file",
        { event: "worker.hidden-handler", name },
      );
    }
  };
  registry.onChange(check);
  return (names) => {
    own = new Set(names);
    registry.all().forEach(check);
  };
}
