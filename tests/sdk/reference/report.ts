/**
 * Report: the verdicts on the programs of one language, as text.
 * @module
 */
import type { Dialect } from "./dialects.ts";
import { mayGoUnnoticed } from "./flaws.ts";
import { type Judged, mismatchOf } from "./judge.ts";
import { statementsOf } from "./program.ts";
import type { Event } from "./world.ts";

const EVENTS_SHOWN = 40;

/** How the jobs ended, the advice that they got, and the programs that differ, by the kind of their first difference. */
export function summaryOf(all: readonly Judged[]): string {
  const count = (fits: (one: Judged) => boolean) => all.filter(fits).length;
  const actions = all.flatMap(({ real }) => real.events.filter(({ asker }) => asker));
  const workers = new Set(actions.map(({ asker }) => asker));
  const groups = (titleOf: (one: Judged) => string | undefined) =>
    [...Map.groupBy(all, titleOf)].flatMap(([title, some]) => {
      const names = smallestFirst(some).slice(0, 8).map(({ program }) => program.name);
      return title === undefined ? [] : `  ${some.length} × ${title} (${names.join(" ")})`;
    });
  return [
    `${all.length} programs, ${count(({ differences }) => differences.length > 0)} differ`,
    `  ${count(({ real }) => "value" in real.ending)} completed, ` +
    `${count(({ real }) => "isCancelled" in real.ending)} were cancelled, ` +
    `${count(({ real }) => real.failures.length > 0)} were retried by hand; ` +
    `${actions.length} actions on ${workers.size} workers`,
    ...groups(({ advice }) => advice && `told: ${advice}`),
    ...groups((one) => mismatchOf(one) && one.program.flaw && `held for ${one.program.flaw}`),
    ...groups(({ limit }) => limit && `known limit: ${limit}`),
    ...groups(kindOf),
  ].join("\n");
}

/** The smallest program of each kind of difference. */
export function examplesOf(all: readonly Judged[]): Judged[] {
  const differing = smallestFirst(all.filter(({ differences }) => differences.length > 0));
  return [...Map.groupBy(differing, kindOf).values()].map(([smallest]) => smallest!);
}

/** A program's source, its faults and both traces. */
export function textOf(
  { program, real, reference, differences }: Judged,
  dialect: Dialect,
): string {
  const faults = statementsOf(program.body).flatMap((one) => {
    if ("cancelsAfterMs" in one) return `${one.name} cancels the job`;
    if (one.op !== "step" || one.fault === undefined) return [];
    const { times, isPermanent } = one.fault;
    const often = times === Infinity ? "always" : `${times} ×`;
    return `${one.name} fails ${often}${isPermanent ? ", not retryable" : ""}`;
  });
  const failures = real.failures.map(({ attempt, error }) => `${error?.message} (${attempt})`);
  return [
    `${program.name}: ${differences.slice(0, 5).join("; ") || "no difference"}`,
    dialect.print(program),
    `flaw:       ${program.flaw ?? ""}`,
    `faults:     ${faults.join("; ")}`,
    `reference:  ${traceOf(reference.events)}\n            ${JSON.stringify(reference.ending)}`,
    `real:       ${traceOf(real.events)}\n            ${JSON.stringify(real.ending)}`,
    `failed as:  ${failures.join("; ")}`,
    `refused:    ${real.refusal ?? ""}`,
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

function kindOf({ differences: [first], program }: Judged): string | undefined {
  if (first !== undefined && mayGoUnnoticed(program)) return `unnoticed: ${program.flaw}`;
  return first?.split(":")[0];
}

function smallestFirst(some: readonly Judged[]): Judged[] {
  const sizeOf = ({ program }: Judged) => statementsOf(program.body).length;
  return some.toSorted((one, other) => sizeOf(one) - sizeOf(other));
}
