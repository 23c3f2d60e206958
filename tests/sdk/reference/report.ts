/**
 * Report: the verdicts on the programs of one language, as text.
 * @module
 */
import type { Dialect } from "./dialects.ts";
import { mayGoUnnoticed } from "./flaws.ts";
import { mismatchOf } from "./judge.ts";
import { has, statementsOf } from "./program.ts";
import type { Judged } from "./verdict.ts";
import type { Event } from "./world.ts";

const EVENTS_SHOWN = 40;
const SHAPES = ["resume", "walk", "unordered", "decide", "edit"] as const;

/** How the jobs ended, the advice that they got, and the programs that fail the test, by their first violation. */
export function summaryOf(all: readonly Judged[]): string {
  const count = (fits: (one: Judged) => boolean) => all.filter(fits).length;
  const actions = all.flatMap(({ real }) => real.events.filter(({ asker }) => asker));
  const workers = new Set(actions.map(({ asker }) => asker));
  const groups = (titleOf: (one: Judged) => string | undefined) => groupsOf(all, titleOf);
  return [
    `${all.length} programs, ${count(({ violations }) => violations.length > 0)} fail the test`,
    `  ${count(({ real }) => "value" in real.ending)} completed, ` +
    `${count(({ real }) => "isCancelled" in real.ending)} were cancelled, ` +
    `${count(({ real }) => real.failures.length > 0)} were retried by hand; ` +
    `${actions.length} actions on ${workers.size} workers; ` +
    `${all.reduce((sum, { real }) => sum + real.refused.size, 0)} steps postponed their job`,
    ...groups(({ standing, warnings }) =>
      standing === "right" && warnings.length > 0 ? "right with a warning" : standing
    ),
    ...groups(({ advice }) => advice && `told: ${advice.replaceAll(/"[^"]*"/g, '"…"')}`),
    ...groups((one) => mismatchOf(one) && one.program.flaw && `held for ${one.program.flaw}`),
    ...groups((one) => kindOf(one) && `FAILS: ${kindOf(one)}`),
  ].join("\n");
}

/** The smallest program of each kind of violation. */
export function examplesOf(all: readonly Judged[]): Judged[] {
  const failing = smallestFirst(all.filter(({ violations }) => violations.length > 0));
  return [...Map.groupBy(failing, kindOf).values()].map(([smallest]) => smallest!);
}

/** A program's source, its faults and both traces. */
export function textOf(
  { program, real, reference, violations, standing, warnings }: Judged,
  dialect: Dialect,
): string {
  const faults = statementsOf(program.body).flatMap((one) => {
    if ("cancelsAfterMs" in one) return `${one.name} cancels the job`;
    if (one.op !== "step" || one.fault === undefined) return [];
    const { times, isPermanent, round, then } = one.fault;
    const often = times === Infinity ? "always" : `${times} ×`;
    return `${one.name} fails ${often}${round === undefined ? "" : ` in round ${round}`}` +
      `${isPermanent ? ", not retryable" : ""}${then ? `, and then they ${then}` : ""}`;
  });
  const slow = statementsOf(program.body).flatMap((one) =>
    "slowMs" in one ? `${one.name} takes ${one.slowMs} ms` : []
  );
  const failures = real.failures.map(({ attempt, error }) => `${error?.message} (${attempt})`);
  return [
    `${program.name}: ${[...new Set([standing, ...violations])].slice(0, 6).join("; ")}`,
    dialect.print(program),
    `flaw:       ${program.flaw ?? ""}`,
    `faults:     ${faults.join("; ")}`,
    `slow:       ${slow.join("; ")}`,
    `reference:  ${traceOf(reference.events)}\n            ${JSON.stringify(reference.ending)}`,
    `real:       ${traceOf(real.events)}\n            ${JSON.stringify(real.ending)}`,
    `failed as:  ${failures.join("; ")}`,
    `refused:    ${real.refusal ?? ""}`,
    `held by:    ${real.rolledBackFor ?? ""}`,
    `children:   ${warnings.filter((text) => !real.log.includes(text)).join("; ")}`,
    `log:        ${real.log}`,
  ].filter((line) => !/^[a-z ]+: +$/.test(line)).join("\n");
}

function traceOf(events: readonly Event[]): string {
  const texts = events.slice(0, EVENTS_SHOWN).map(({ id, hasFailed, asker }, at) => {
    const before = events.slice(0, at).findLast((one) => one.asker)?.asker ?? asker;
    const restart = asker && before !== asker ? `(${before?.wasKilled ? "kill" : "stop"}) ` : "";
    return `${restart}${id}${hasFailed ? " failed" : ""}`;
  });
  return texts.join(", ") + (events.length > EVENTS_SHOWN ? ", …" : "");
}

function kindOf(one: Judged): string | undefined {
  const { violations: [first], program } = one;
  if (first === undefined) return undefined;
  if (mayGoUnnoticed(program)) return `unnoticed: ${program.flaw}`;
  return first.split(":")[0] + shapeOf(one);
}

/** The statements that are the likeliest cause of a difference. */
function shapeOf({ program }: Judged): string {
  const ops = SHAPES.filter((op) => has(program.body, op));
  return ops.length === 0 ? "" : ` [${ops.join(" ")}]`;
}

function groupsOf(
  all: readonly Judged[],
  titleOf: (one: Judged) => string | undefined,
): string[] {
  return [...Map.groupBy(smallestFirst(all), titleOf)].flatMap(([title, some]) => {
    const names = some.slice(0, 8).map(({ program }) => program.name);
    return title === undefined ? [] : `  ${some.length} × ${title} (${names.join(" ")})`;
  });
}

function smallestFirst(some: readonly Judged[]): Judged[] {
  const sizeOf = ({ program }: Judged) => statementsOf(program.body).length;
  return some.toSorted((one, other) => sizeOf(one) - sizeOf(other));
}
