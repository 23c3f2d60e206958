/**
 * NodeCommands: what the command line can do about nodes, and what it shows of the handlers of one.
 * @module
 */
import { problemOf, RefusedError } from "../../sdk/typescript/client/failures.ts";
import { type Answer, type Commands, EXIT } from "../command.ts";
import { exchange, readAnswer } from "../connection.ts";
import { table } from "../table.ts";

/** The commands by their names. */
export const NODE_COMMANDS: Commands = {
  "nodes": {
    summary: "list the nodes of the cluster",
    examples: ["nodes"],
    request: () => ({ path: "/cluster", show: nodeTable }),
  },
  "health": {
    summary: "check whether the node is ready, and show why if it is not",
    examples: ["health"],
    run: async (plan, world) => {
      const { response, text } = await exchange({ ...plan, path: "/readyz" }, world);
      const { ready, reasons } = readAnswer(text, plan.url);
      if (!Array.isArray(reasons)) throw new RefusedError(problemOf(response, text));
      world.print(plan.json ? text : ready ? "ready" : `not ready: ${reasons.join("; ")}`);
      return ready ? EXIT.done : EXIT.unreachable;
    },
  },
  "metrics": {
    summary: "print the node's metrics in Prometheus format",
    examples: ["metrics"],
    run: async (plan, world) => {
      const { response, text } = await exchange({ ...plan, path: "/metrics" }, world);
      if (!response.ok) throw new RefusedError(problemOf(response, text));
      world.print(plan.json ? JSON.stringify({ text }) : text.trimEnd());
      return EXIT.done;
    },
  },
  "drain": {
    takes: "NODE",
    summary: "let a node finish its running jobs and leave the cluster",
    examples: ["drain a"],
    request: ([id = ""]) => ({
      method: "POST",
      path: `/cluster/node/${encodeURIComponent(id)}/drain`,
      show: ({ id, state }) => `${id}  ${state}`,
    }),
  },
  "delete-unreadable": {
    takes: "ID",
    summary: "delete an unreadable stored record, by the id that the doctor or the log reports",
    examples: ["delete-unreadable holidays@calendar"],
    request: ([id = ""]) => ({
      method: "DELETE",
      path: `/unreadable/${encodeURIComponent(id)}`,
      show: () => "",
    }),
  },
  "handlers": {
    summary: "list the node's handlers, errors in their files, and replay warnings",
    examples: ["handlers"],
    request: () => ({ path: "/handlers", show: handlerTable }),
  },
  "handlers reload": {
    summary: "reload the node's handlers folder",
    examples: ["handlers reload"],
    request: () => ({
      method: "POST",
      path: "/handlers/reload",
      show: handlerTable,
      failed: ({ problems }) => (problems as unknown[]).length > 0,
    }),
  },
};

/** The handlers, what one may mean otherwise, what is wrong with which file of the node, and replay warnings. */
function handlerTable({ node, handlers, problems, loading, replayWarnings }: Answer): string {
  const rows = (handlers as Answer[]).map(({ name, kind, file }) => [name, kind, file ?? "-"]);
  const doubtful = (handlers as Answer[]).flatMap(({ file, warnings }) =>
    (warnings as string[] | undefined ?? []).map((warning) => `${file} on ${node}: ${warning}`)
  );
  const wrong = (problems as HandlerProblemRow[]).map(
    ({ file, problem, handler }) => {
      const still = handler === null ? "" : `\n  ${handler} keeps running its last working version`;
      return `${file} on ${node} cannot be used: ${problem}${still}`;
    },
  );
  const coming = (loading as string[]).map((file) => `${file} on ${node} is still being loaded`);
  const guessed = (replayWarnings as Answer[] | undefined ?? []).map(
    ({ handler, queue, text, jobId, lastSeenAt }) =>
      `${handler} has a replay warning: ${text}\n  last seen ${lastSeenAt} in job ${jobId}, queue ${queue}`,
  );
  const list = table(rows.map((row) => row.map(String)), ["NAME", "KIND", "FILE"]);
  return [list, ...doubtful, ...wrong, ...coming, ...guessed].join("\n");
}

/** What is shown of a file that cannot be used. */
interface HandlerProblemRow {
  readonly file: string;
  readonly problem: string;
  readonly handler: string | null;
}

function nodeTable({ nodes }: Answer): string {
  const rows = (nodes as NodeRow[]).map((
    { id, state, excluded, roles, shards, load, http, peer, version },
  ) => [
    id,
    excluded ? "excluded" : state,
    roles.join(",") || "-",
    String(shards),
    `${load.running}/${load.slots}`,
    http ?? "-",
    peer ?? "-",
    version ?? "-",
  ]);
  const heads = ["NODE", "STATE", "ROLES", "SHARDS", "RUNNING", "HTTP", "PEER", "VERSION"];
  const reasons = (nodes as NodeRow[]).flatMap(({ excluded }) => excluded?.message ?? []);
  return [table(rows, heads), ...reasons].join("\n");
}

/** What is shown of a node. */
interface NodeRow {
  readonly id: string;
  readonly state: string;
  readonly excluded?: { readonly message: string };
  readonly roles: readonly string[];
  readonly shards: number;
  readonly load: { readonly running: number; readonly slots: number };
  readonly http: string | null;
  readonly peer: string | null;
  readonly version: string | null;
}
