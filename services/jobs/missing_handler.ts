/**
 * MissingHandler: why nobody here has the handler that a job waits for, and what would help.
 *
 * Intuition: three things go wrong. The handler's file cannot be used: then its own problem is the answer. The name is
 * misspelled: then the nearest one that is loaded is. Or its worker is not running, or its file is not here yet.
 *
 * What is said is of one node: others may have other files.
 * @module
 */
import type { HandlersStatus } from "../../dispatch/executor.ts";
import { nearestName } from "../../runtime/nearest_name.ts";

/** Built-in handlers that only nodes with such a connection have. */
const BROKER_HANDLERS: readonly string[] = ["kafka", "amqp", "sqs"];

/**
 * Says it for one name after another, as `status` of `node` was when it was first asked; null for a handler that some
 * node or worker has.
 */
export function missingHandlerExplainer(
  node: string,
  status: () => HandlersStatus,
  isMissing: (name: string, queue?: string) => boolean,
): (name: string, queue?: string) => string | null {
  const said = new Map<string, string>();
  let seen: HandlersStatus | undefined;
  return (name, queue) => {
    if (!isMissing(name, queue)) return null;
    if (!isMissing(name)) {
      return `no worker with the handler "${name}" takes jobs of queue "${queue}"`;
    }
    return said.getOrInsertComputed(
      name,
      () => explainMissingHandler(name, { node, ...seen ??= status() }),
    );
  };
}

function explainMissingHandler(
  name: string,
  { node, handlers, problems, loading }: HandlersStatus & { readonly node: string },
): string {
  if (handlers.some((handler) => handler.name === name)) {
    return `no node that runs jobs has the handler "${name}"; node ${node} has it, but does not run ` +
      "jobs";
  }
  const broken = problems.find(({ names }) => names.includes(name));
  if (broken) {
    return `handler "${name}" cannot be loaded on node ${node}: ${broken.file}: ${broken.problem}`;
  }
  if (BROKER_HANDLERS.includes(name)) {
    return `no handler named "${name}" is loaded on node ${node}; the built-in one needs a ` +
      `connection of the type ${name} in the configuration`;
  }
  const nearest = nearestName(name, handlers.map((handler) => handler.name));
  const meant = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
  const coming = loading.length === 0 ? "" : `; still being loaded: ${loading.join(", ")}`;
  return `no node or connected worker has the handler "${name}"${
    meant || "; the job runs once a worker with it connects, or a node loads it"
  }${coming}`;
}
