/**
 * BacklogView: a queue's backlog as the API shows it, in figures and in words.
 * @module
 */
import { MINUTE_MS } from "../../actors/history/ranges.ts";
import type { TimedPause } from "../../actors/timed_pause/state.ts";
import { z } from "../../deps.ts";
import type { Backlog } from "../../services/backlogs/backlog_service.ts";
import { outlookOf, TRENDS } from "../../services/backlogs/outlook.ts";

export const backlogSchema = z.strictObject({
  queue: z.string(),
  trend: z.enum(TRENDS),
  cooldownUntil: z.iso.datetime().optional().describe(
    "Present if only a cooldown pauses the queue.",
  ),
  due: z.int().describe("Jobs whose time has come, and that have not started."),
  partial: z.boolean().describe("Not all were counted: `due` and the estimates are lower bounds."),
  oldestAgeMs: z.number().nullable().describe("How long the oldest of them has been due."),
  perMinute: z.strictObject({
    since: z.iso.datetime(),
    arrived: z.number().describe("Jobs that became due, also for a retry or after a wait."),
    departed: z.number().describe(
      "Due or running jobs that ended, or went into a backoff or wait.",
    ),
    completed: z.number(),
  }).nullable().describe("Null if unknown."),
  goneInMs: z.number().nullable().describe("When the backlog will be gone at these rates."),
  capacityFactor: z.number().nullable().describe(
    "If it lacks slots: how many times the present ones would end it in the time `within`.",
  ),
  workersNeeded: z.int().nullable().describe("The same as a number of remote workers."),
  outlook: z.string().describe("What to expect and to do, for people."),
}).meta({ id: "Backlog" });

type View = z.output<typeof backlogSchema>;
type Figures = Omit<View, "outlook">;

/** `withinMs`: the time in which it should be gone. */
export function backlogView(backlog: Backlog, withinMs: number): View {
  const { queue, due, nowMs, oldestMs, workers, cooldown } = backlog;
  const { trend, goneInMs, capacityFactor: factor } = outlookOf(backlog, withinMs);
  const figures = {
    queue,
    trend,
    ...(trend === "paused" && cooldown &&
      { cooldownUntil: new Date(cooldown.untilMs).toISOString() }),
    due,
    partial: backlog.isPartial,
    oldestAgeMs: due === 0 ? null : nowMs - oldestMs,
    perMinute: ratesOf(backlog),
    goneInMs,
    capacityFactor: factor && Math.ceil(factor * 10) / 10,
    workersNeeded: factor === null || workers === 0 ? null : Math.ceil(factor * workers),
  };
  const { retrying = 0 } = backlog.states;
  const sentences = [
    forecast(figures, backlog),
    remedy(figures, { ...backlog, withinMs }),
    trend !== "paused" && largestTenantText(backlog),
    retrying > 0 &&
    `${retrying.toLocaleString("en")} ${retrying === 1 ? "job is" : "jobs are"} retrying.`,
  ];
  return { ...figures, outlook: sentences.filter(Boolean).join(" ") };
}

function ratesOf({ traffic, nowMs }: Backlog): View["perMinute"] {
  if (traffic === null) return null;
  const rate = (jobs: number) =>
    Number((jobs * MINUTE_MS / (nowMs - traffic.fromMs)).toPrecision(3));
  return {
    since: new Date(traffic.fromMs).toISOString(),
    arrived: rate(traffic.arrived),
    departed: rate(traffic.departed),
    completed: rate(traffic.completed),
  };
}

function forecast(
  { trend, goneInMs, partial }: Figures,
  { nowMs, traffic, cooldown }: Backlog,
): string {
  const lately = `in the last ${roughly(nowMs - (traffic?.fromMs ?? nowMs))}`;
  switch (trend) {
    case "keeping-up":
      return "Jobs start on time.";
    case "paused":
      return cooldown ? cooldownForecast(cooldown, nowMs) : "No job starts until it is resumed.";
    case "unknown":
      return "The history lacks its rates, as during an upgrade.";
    case "stalled":
      return `No job has finished ${lately}.`;
    case "growing":
      return `More jobs came than left ${lately}.`;
    case "steady":
      return "Jobs come as fast as they leave.";
    case "shrinking":
      if (goneInMs === null) return "Some jobs can't start.";
      return `Gone in ${partial ? "no less than" : "about"} ${roughly(goneInMs)}.`;
  }
}

function cooldownForecast(
  { name, untilMs, jobId, count, hold }: TimedPause,
  nowMs: number,
): string {
  const left = roughly(Math.max(0, untilMs - nowMs));
  if (hold !== undefined) return `No job starts for up to ${left}, while jobs are being removed.`;
  const cause = count > 1
    ? `Jobs have asked for it ${count} times, most recently ${jobId}.`
    : `The job ${jobId} asked for it.`;
  return [
    `No job starts until its cooldown ends in ${left}.`,
    jobId !== undefined && cause,
    `To end it now, run: orrery cooldown ${name} --for 0s.`,
  ].filter(Boolean).join(" ");
}

function remedy(
  { trend, capacityFactor, workersNeeded, partial }: Figures,
  { waiting, workers, withinMs }: Backlog & { readonly withinMs: number },
): string | null {
  if (waiting === null || trend === "paused") return null;
  if (capacityFactor === null) {
    return `The first job waits: ${waiting.detail.replace(/[^.?]$/, "$&.")}`;
  }
  if (capacityFactor <= 1) return null;
  const needed = workersNeeded === null
    ? `${capacityFactor} times the slots`
    : `${workersNeeded} workers instead of ${workers}`;
  const about = partial ? "at least" : "about";
  const condition = trend === "shrinking" ? "" : ", if jobs keep coming so fast";
  return `Ending it within ${roughly(withinMs)} takes ${about} ${needed}${condition}.`;
}

function largestTenantText({ largestTenant, due }: Backlog): string | null {
  if (largestTenant === undefined) return null;
  const { concurrencyKey, count, of, waiting } = largestTenant;
  const jobs = of < due ? `${of} oldest` : `${of} due jobs`;
  const why = waiting === null ? "" : `, and its first waits: ${waiting.detail.replace(/\.$/, "")}`;
  return `The tenant ${concurrencyKey} has ${count} of the ${jobs}${why}.`;
}

function roughly(ms: number): string {
  const units = [[86_400_000, "days"], [3_600_000, "h"], [MINUTE_MS, "min"]] as const;
  const [size, unit] = units.find(([size]) => ms >= 2 * size) ?? [1_000, "s"];
  const amount = ms / size;
  return `${Number(amount.toFixed(amount < 10 ? 1 : 0))} ${unit}`;
}
