/**
 * Queue command: `cli queue NAME` shows a queue; with options it sets what they name.
 * @module
 */
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import {
  type Answer,
  readNumber,
  type RequestCommand,
  type RequestPlan,
  type Values,
} from "../command.ts";
import { exchange } from "../connection.ts";
import { table } from "../table.ts";
import type { World } from "../world.ts";
import {
  allLimitsText,
  keyLines,
  type QueueLimitsAnswer,
  type RateAnswer,
} from "./queue_limits_text.ts";

/** All queues. */
export const QUEUES_COMMAND: RequestCommand = {
  summary: "list the queues and their limits, or pause or resume all of them",
  examples: ["queues", "queues --pause", "queues --resume", "queues --pause --namespace billing"],
  meanings: {
    pause: "pause all queues",
    for: "end the pause after this time",
    resume: "undo --pause; individually paused queues stay paused",
  },
  options: ["pause", "for", "resume", "namespace"],
  request: (_, values) => {
    const paused = pausedOf(values);
    const { namespace } = values;
    if (paused === undefined) {
      if (namespace !== undefined) throw new Error("--namespace needs --pause or --resume");
      return { path: "/queues", show: queuesText };
    }
    return {
      method: "POST",
      path: paused ? "/queues/pause" : "/queues/resume",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ namespace, for: values.for }),
      show: (pauses) =>
        pausesLines(pauses).join("\n") ||
        "queues resumed, except those that were paused individually",
    };
  },
};

/** One queue. */
export const QUEUE_COMMAND: RequestCommand = {
  takes: "NAME",
  summary: "show a queue or change its settings",
  examples: [
    "queue mail --concurrency 10 --rate 600/minute",
    "queue mail",
    "queue mail --pause --for 1h",
    "queue mail --rate 10/second --burst 1",
    "queue mail --rate none",
    "queue paid --weight 4",
    "queue mail --for-key acme --concurrency 2",
    "queue mail --key-concurrency 2 --inherit true",
    "queue accounts --ordered true",
    "queue mail --reset --dry-run",
  ],
  meanings: {
    for: "end the pause after this time",
    concurrency: "maximum number of jobs running at once; none: no limit",
    rate: "rate limit: job starts per interval; none: no limit",
    burst: "how many jobs may start at once under --rate; 1 spaces them evenly",
    "dry-run": "show what --reset would change, without changing it",
  },
  options: [
    "pause",
    "for",
    "resume",
    "concurrency",
    "rate",
    "burst",
    "weight",
    "key-concurrency",
    "key-rate",
    "key-burst",
    "ordered",
    "inherit",
    "for-key",
    "reset",
    "dry-run",
  ],
  request: ([name = ""], values) => {
    const settings = settingsOf(values);
    const path = `/queue/${encodeURIComponent(name)}`;
    const hasSettings = Object.keys(settings).length > 0;
    if (values.reset) {
      if (hasSettings) throw new Error("--reset can't be used together with other settings");
      const dryRun = values["dry-run"] === true;
      return {
        method: "POST",
        path: `${path}/reset`,
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ dryRun }),
        check: (plan, world) => refuseOldNode(plan, world, dryRun),
        show: (answer) => `${queueText(answer)}\n${changesText(answer, dryRun)}`,
      };
    }
    if (values["dry-run"]) throw new Error("--dry-run needs --reset");
    if (!hasSettings) return { path, show: queueText };
    return {
      method: "PUT",
      path,
      headers: { "content-type": "application/json" },
      body: JSON.stringify(settings),
      show: queueText,
    };
  },
};

/** The body of the request. Throws when an option cannot be read. */
function settingsOf(values: Values): Record<string, unknown> {
  const paused = pausedOf(values);
  const perKey = {
    ...limitsOf(values, "key-"),
    ...switchOf(values, "ordered"),
    ...switchOf(values, "inherit"),
  };
  const limits = limitsOf(values, "");
  const key = values["for-key"];
  if (key !== undefined && Object.keys(limits).length === 0) {
    throw new Error("--for-key needs --concurrency or --rate");
  }
  if (key !== undefined && paused !== undefined) {
    throw new Error(
      `--pause and --resume apply to the whole queue: remove --for-key, or use orrery tenant ${
        paused ? "pause" : "resume"
      }`,
    );
  }
  if (key !== undefined && values.weight !== undefined) {
    throw new Error(
      "--weight applies to the whole queue: remove --for-key, or give the tenant's jobs another queue",
    );
  }
  return {
    ...(paused !== undefined && { paused }),
    ...(values.weight !== undefined && { weight: weightOf(values.weight) }),
    ...(values.for !== undefined && { for: values.for }),
    ...(key === undefined ? limits : { keys: { [key]: limits } }),
    ...(Object.keys(perKey).length > 0 && { perKey }),
  };
}

/** What is no number is sent as it is, because the node's refusal says what to do. */
function weightOf(text: string): number | string {
  return /^\d+$/.test(text) ? Number(text) : text;
}

/** The field of `perKey` that an option switches on or off, if it was given. */
function switchOf(values: Values, option: "ordered" | "inherit"): Record<string, boolean> {
  const value = values[option];
  if (value === undefined) return {};
  if (value !== "true" && value !== "false") throw new Error(`--${option} takes true or false`);
  if (values["for-key"] !== undefined) {
    throw new Error(`--${option} applies to all keys of the queue: remove --for-key`);
  }
  return { [option]: value === "true" };
}

/** Undefined: neither --pause nor --resume was given. */
function pausedOf({ pause, resume, for: length }: Values): boolean | undefined {
  if (length !== undefined && pause !== true) throw new Error("--for needs --pause");
  if (pause === true && resume === true) {
    throw new Error("--pause and --resume can't be used together");
  }
  return pause === true ? true : resume === true ? false : undefined;
}

/** How the options for the queue and for each key begin. */
type Prefix = "" | "key-";

/** The limits that the options name. Throws when one cannot be read. */
export function limitsOf(values: Values, prefix: Prefix): Record<string, unknown> {
  const option = `${prefix}concurrency` as const;
  const [concurrency, rate] = [values[option], rateOf(values, prefix)];
  return {
    ...(concurrency !== undefined &&
      { concurrency: concurrency === "none" ? null : readNumber(option, concurrency) }),
    ...(rate !== undefined && { rate }),
  };
}

/** Null: no limit; undefined: it stays as it is. */
function rateOf(values: Values, prefix: Prefix): RateAnswer | null | undefined {
  const [text, burst] = [values[`${prefix}rate`], values[`${prefix}burst`]];
  if (text === undefined || text === "none") {
    if (burst === undefined) return text === "none" ? null : undefined;
    throw new Error(`--${prefix}burst needs a rate limit, such as --${prefix}rate 10/second`);
  }
  return {
    ...readRate(`${prefix}rate`, text),
    ...(burst !== undefined && { burst: readNumber(`${prefix}burst`, burst) }),
  };
}

function readRate(option: string, text: string): { limit: number; per: string } {
  const [limit = "", per, more] = text.split("/");
  if (per === undefined || more !== undefined) throw new Error(`--${option} takes N/minute`);
  return { limit: readNumber(option, limit), per };
}

function queuesText({ queues, paused }: Answer): string {
  const rows = (queues as QueueAnswer[])
    .map((one) => [one.name, stateText(one), String(one.inUse.running), allLimitsText(one)]);
  return [
    table(rows, ["NAME", "STATE", "RUNNING", "LIMITS"]),
    ...pausesLines(paused as Answer),
    ...(queues as QueueAnswer[]).flatMap(({ warnings = [] }) => warnings),
  ].join("\n");
}

function pausesLines({ all, namespaces = [] }: Answer): string[] {
  return [
    ...(all === true ? ["all queues are paused"] : []),
    ...(namespaces as string[]).map((name) => `the queues of namespace ${name} are paused`),
  ];
}

function stateText({ paused, pausedBy, pausedUntil, cooldownUntil }: QueueAnswer): string {
  if (paused) return pausedUntil === undefined ? "paused" : `paused until ${pausedUntil}`;
  if (pausedBy !== undefined) return `paused (${pausedBy === "*" ? "all" : pausedBy})`;
  return cooldownUntil === undefined ? "open" : `cooldown until ${cooldownUntil}`;
}

function queueText(answer: Answer): string {
  const queue = answer as unknown as QueueAnswer;
  const { name, inUse } = queue;
  return [
    `${name}  ${stateText(queue)}  ${allLimitsText(queue, { hasKeyLines: true })}`,
    ...keyLines(queue),
    `in use  ${inUse.running} running` +
    (inUse.starts === null ? "" : `, ${inUse.starts} starts counted toward the rate limit`),
  ].join("\n");
}

/** A node before 0.10.0 ignores the body of a reset, and so its dry run. Its `/readyz` has no `Node-Time`. */
async function refuseOldNode(plan: RequestPlan, world: World, isDryRun: boolean): Promise<void> {
  const ready = { ...plan, method: "GET", path: "/readyz", headers: {}, body: null } as const;
  const { response, text } = await exchange(ready, world);
  const isOfNode = text.includes('"reasons"');
  if (response.headers.has("node-time") || !isOfNode && !isDryRun) return;
  throw new Error(
    `nothing was done, because the node may be older than ${PREVIOUS_RELEASE}, and would then reset ` +
      "the queue even in a dry run. Upgrade it (docs/upgrades.md). If it has that version, let your " +
      "proxy pass GET /readyz and the header Node-Time",
  );
}

function changesText(answer: Answer, isDryRun: boolean): string {
  const { changes } = answer as unknown as QueueAnswer;
  if (changes === undefined) {
    throw new Error(
      "the queue is reset, but this node is too old for a dry run or a list of changes: upgrade it",
    );
  }
  const heading = isDryRun ? "A reset would change" : "The reset has changed";
  if (changes.length === 0) return `${heading} no settings.`;
  const rows = changes.map(({ setting, from, to }) => [setting, from, to]);
  return `${heading}:\n${table(rows, ["SETTING", "FROM", "TO"])}`;
}

/** What is shown of a queue. */
interface QueueAnswer extends QueueLimitsAnswer {
  readonly name: string;
  readonly paused: boolean;
  readonly pausedBy?: string;
  readonly pausedUntil?: string;
  readonly cooldownUntil?: string;
  readonly inUse: { readonly running: number; readonly starts: number | null };
  readonly changes?: readonly Readonly<Record<"setting" | "from" | "to", string>>[];
  readonly warnings?: readonly string[];
}
