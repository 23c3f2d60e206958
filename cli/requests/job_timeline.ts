/**
 * A job's timeline as text.
 * @module
 */
import type { Job, JobTimeline } from "../../sdk/typescript/client/shapes.ts";
import type { Answer } from "../command.ts";
import { paragraph, spanText, table } from "../table.ts";

type Entry = JobTimeline["entries"][number];

/** An entry that is under way has lasted until `nowMs`. */
export function timelineTable(answer: Answer, nowMs = Date.now()): string {
  const { entries, signals, run, continuedAt = null, rerun } = answer as unknown as JobTimeline;
  let before = continuedAt;
  const rows = entries.map((entry) => {
    const { kind, name, state, startedAt, endedAt } = entry;
    const took = tookText(entry, { before, nowMs });
    before = endedAt ?? before;
    const tries = entry.try > 1 ? ` (try ${entry.try})` : "";
    return [startedAt ?? endedAt ?? "", took, kind, name + tries, state, detailOf(entry)];
  });
  const unread = signals.map((
    { receivedAt, name, key, body },
  ) => [
    receivedAt,
    "",
    "signal",
    key ? `${name} [key ${key}]` : name,
    "unread",
    JSON.stringify(body),
  ]);
  return [
    rerun ? `run ${run}: rerun from the step "${rerun.step}" at ${rerun.at}` : run > 1 &&
      `run ${run}${
        continuedAt ? `, since ${continuedAt}` : ""
      }; the steps of earlier runs are not kept`,
    table([...rows, ...unread], ["TIME", "TOOK", "KIND", "NAME", "STATE", "DETAIL"]),
  ].filter(Boolean).join("\n");
}

/** Steps from before 0.6.0 have no start time: theirs is the time since the end of the entry `before`, after a plus sign. */
function tookText(
  { state, startedAt, endedAt }: Entry,
  { before, nowMs }: { readonly before: string | null; readonly nowMs: number },
): string {
  const from = startedAt ?? before;
  const isOpen = startedAt !== null && (state === "waiting" || state === "running");
  if (from === null || endedAt === null && !isOpen) return "";
  const ms = (endedAt === null ? nowMs : Date.parse(endedAt)) - Date.parse(from);
  return (startedAt === null ? "+" : "") + spanText(Math.max(0, ms));
}

/** A job's undos, and what to do about those that have failed; empty if it has none. */
export function undosTable(undos: unknown): string {
  const all = (undos ?? []) as NonNullable<Job["undos"]>;
  const rows = all.map(({ name, state, jobId }) => [name, state, jobId ?? ""]);
  const advice = all.filter(({ state }) => state === "failed").map(({ name, jobId }) =>
    paragraph(`The step "${name}" could not be undone. To see why: orrery get ${jobId}`)
  );
  return [table(rows, ["UNDO OF", "STATE", "JOB"]), ...advice].join("\n");
}

/** What a job of a list waits for, as values of `--waiting-for`; empty if it doesn't wait. */
export function waitTerms({ state, waitingFor = [] }: Answer): string {
  const terms = (state === "scheduled" ? waitingFor as readonly Entry[] : []).map((wait) => {
    const kind = wait.kind === "call" || wait.kind === "each" ? "child" : wait.kind;
    return `${kind}:${wait.signal ?? wait.name}`;
  });
  return [...new Set(terms)].join(", ");
}

/** What a job waits for; empty if nothing, or if its node doesn't say. */
export function waitsTable(waitingFor: unknown): string {
  const rows = ((waitingFor ?? []) as readonly Entry[]).map((wait) => [
    wait.kind,
    wait.name,
    wait.startedAt ?? "",
    detailOf({ ...wait, state: "waiting", error: null }),
  ]);
  return rows.length === 0 ? "" : table(rows, ["WAITS FOR", "NAME", "SINCE", "DETAIL"]);
}

function detailOf(
  { kind, state, until, childId, children, result, resultOmitted, error }: Entry,
): string {
  const why = error && `${error.name}: ${error.message}`;
  if (kind === "undo") return [childId, why].filter(Boolean).join("  ");
  if (why !== null) return state === "waiting" ? `until ${until}, after ${why}` : why;
  if (children !== null) {
    return `${children.completed} of ${children.total} completed, ${children.failed} failed` +
      (children.skipped ? `, ${children.skipped} skipped after too many failures` : "");
  }
  if (state === "waiting") return childId ?? (until === null ? "" : `until ${until}`);
  if (resultOmitted) return "(too long to show)";
  return result === null ? "" : JSON.stringify(result);
}
