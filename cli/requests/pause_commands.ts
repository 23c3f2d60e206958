/**
 * The commands that list all pauses, and pause and resume a handler, a tenant or a worker.
 * @module
 */
import type { Pause, Pauses } from "../../sdk/typescript/client/api_types.ts";
import { type Answer, type Commands, jsonBody, type RequestCommand } from "../command.ts";
import { table } from "../table.ts";
import { workerName } from "./worker_commands.ts";

export const PAUSE_COMMANDS: Commands = {
  "pauses": {
    summary: "list the paused queues, handlers, tenants and workers",
    examples: ["pauses"],
    request: () => ({ path: "/pauses", show: pausesText }),
  },
  "handler pause": {
    takes: "NAME",
    summary: "start no more jobs of a handler",
    examples: ["handler pause send-invoice", "handler pause http --namespace billing"],
    ...ofJobs("/handlers/pause"),
  },
  "handler resume": {
    takes: "NAME",
    summary: "resume a paused handler",
    examples: ["handler resume send-invoice"],
    ...ofJobs("/handlers/resume"),
  },
  "tenant pause": {
    takes: "KEY",
    summary: "start no more jobs with this concurrency key",
    examples: ["tenant pause acme", "tenant pause acme --namespace reports"],
    ...ofJobs("/tenants/pause"),
  },
  "tenant resume": {
    takes: "KEY",
    summary: "resume a paused tenant",
    examples: ["tenant resume acme"],
    ...ofJobs("/tenants/resume"),
  },
  "worker pause": {
    takes: "ID",
    summary: "give a worker no more jobs; the first 8 characters of its id are enough",
    examples: ["worker pause 3f9c01ab"],
    request: ([id]) => posted("/workers/pause", { id }),
  },
  "worker resume": {
    takes: "ID",
    summary: "resume a paused worker",
    examples: ["worker resume 3f9c01ab"],
    request: ([id]) => posted("/workers/resume", { id }),
  },
};

function ofJobs(path: string): Pick<RequestCommand, "options" | "request"> {
  return {
    options: ["namespace"],
    request: ([name], { namespace }) => posted(path, { name, namespace }),
  };
}

function posted(path: string, body: object): ReturnType<RequestCommand["request"]> {
  return { method: "POST", path, ...jsonBody(body), show: pausesText };
}

function pausesText(answer: Answer): string {
  const rows = (answer as Pauses).pauses
    .map((pause) => [pause.kind, nameOf(pause), pause.namespace ?? "-", pause.since ?? "-"]);
  return table(rows, ["PAUSED", "NAME", "NAMESPACE", "SINCE"]) ||
    "No queue, handler, tenant or worker is paused.";
}

function nameOf({ kind, name, worker }: Pause): string {
  if (name === null) return "(all)";
  if (kind !== "worker") return name;
  return worker === undefined ? `${name} (not connected)` : workerName({ ...worker, id: name });
}
