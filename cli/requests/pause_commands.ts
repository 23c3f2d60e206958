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
  "cooldown": {
    takes: "QUEUE",
    summary: "set or end the pause that jobs ask for at a provider's rate limit",
    examples: ["cooldown mail --for 10m", "cooldown mail --for-key acme --for 0s"],
    options: ["for", "for-key"],
    meanings: {
      "for": "how long it lasts from now; 0s ends it",
      "for-key": "only for this concurrency key",
    },
    request: ([queue = ""], values) => {
      if (values.for === undefined) throw new Error("cooldown needs --for, such as --for 10m");
      const path = `/queue/${encodeURIComponent(queue)}/cooldown`;
      const body = jsonBody({ for: values.for, key: values["for-key"] });
      return { method: "PUT", path, ...body, show: pausesText };
    },
  },
  "handler pause": {
    takes: "NAME",
    summary: "start no more jobs of a handler",
    examples: ["handler pause send-invoice", "handler pause http --namespace billing"],
    ...ofJobs("/handlers/pause"),
    options: ["namespace", "for"],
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
    examples: ["tenant pause acme", "tenant pause acme --namespace reports --for 1h"],
    ...ofJobs("/tenants/pause"),
    options: ["namespace", "for"],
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
    options: ["for"],
    request: ([id], values) => posted("/workers/pause", { id, for: values.for }),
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
    request: ([name], values) =>
      posted(path, { name, namespace: values.namespace, for: values.for }),
  };
}

function posted(path: string, body: object): ReturnType<RequestCommand["request"]> {
  return { method: "POST", path, ...jsonBody(body), show: pausesText };
}

function pausesText(answer: Answer): string {
  const { pauses, unlisted } = answer as Pauses;
  const hasEnds = pauses.some(({ until }) => until !== undefined);
  const rows = pauses.map((pause) => [
    pause.kind,
    nameOf(pause),
    pause.namespace ?? "-",
    pause.since ?? "-",
    ...(hasEnds ? [pause.until ?? "-", cooldownText(pause)] : []),
  ]);
  const titles = [
    "PAUSED",
    "NAME",
    "NAMESPACE",
    "SINCE",
    ...(hasEnds ? ["UNTIL", "COOLDOWN"] : []),
  ];
  return table(rows, titles) + (unlisted ? `\nMore cooldowns: ${unlisted}` : "") ||
    "No queue, handler, tenant or worker is paused.";
}

function cooldownText({ cooldown }: Pause): string {
  if (cooldown === undefined) return "-";
  const { queue, job, count } = cooldown;
  return `in ${queue}${job === null ? "" : `, by job ${job} (${count} postponed)`}`;
}

function nameOf({ kind, name, worker }: Pause): string {
  if (name === null) return "(all)";
  if (kind !== "worker") return name;
  return worker === undefined ? `${name} (not connected)` : workerName({ ...worker, id: name });
}
