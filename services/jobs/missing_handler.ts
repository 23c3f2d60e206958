/**
 * MissingHandler: why nobody here has the handler that a job waits for, and what would help.
 *
 * Intuition: three things go wrong. The handler's file cannot be used: then its own problem is the answer. The name is
 * misspelled: then the nearest one that is loaded is. Or the file is not here yet.
 *
 * What is said is of one node: others may have other files.
 * @module
 */
import type { HandlersStatus } from "../../dispatch/executor.ts";

/** Of a longer name, so many characters may be wrong in one that is meant: one in three. */
const RIGHT_PER_WRONG = 3;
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
    const known = said.get(name) ?? explainMissingHandler(name, { node, ...seen ??= status() });
    said.set(name, known);
    return known;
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
  return `no handler named "${name}" is loaded on node ${node}${
    meant || "; the job runs once the handler is deployed"
  }${coming}`;
}

/** The one of `names` that `name` was probably to be; undefined when none is near. */
export function nearestName(name: string, names: readonly string[]): string | undefined {
  const wanted = normalizedName(name);
  let best: { readonly name: string; readonly wrong: number } | undefined;
  for (const one of names) {
    const wrong = editDistance(wanted, normalizedName(one));
    const most = Math.max(wanted.length, one.length) / RIGHT_PER_WRONG;
    if (wrong <= most && wrong < (best?.wrong ?? Infinity)) best = { name: one, wrong };
  }
  return best?.name;
}

/** Without what is easily mixed up: capitals, and how words are joined. */
function normalizedName(name: string): string {
  return name.toLowerCase().replaceAll(/[^a-z0-9]/g, "");
}

/** Characters to insert, delete or replace until one is the other (Levenshtein). Cost: O(lengths' product). */
function editDistance(one: string, other: string): number {
  let row = Array.from({ length: other.length + 1 }, (_, at) => at);
  for (let at = 1; at <= one.length; at++) {
    const next = [at];
    for (let to = 1; to <= other.length; to++) {
      const replaced = (row[to - 1] ?? 0) + (one[at - 1] === other[to - 1] ? 0 : 1);
      next.push(Math.min(replaced, (row[to] ?? 0) + 1, (next[to - 1] ?? 0) + 1));
    }
    row = next;
  }
  return row[other.length] ?? 0;
}
