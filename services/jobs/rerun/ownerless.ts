/**
 * Ownerless: the cut among inner steps whose outer step the history doesn't name. Libraries before 0.7.0 leave such steps
 * if the outer one is unstored, or has skipped them when it resumed.
 * @module
 */
import { type Entry, follows, withInner, withOuter } from "./entries.ts";
import { Obstacle } from "./obstacle.ts";

/** Adds those of `steps` that go to `discarded`. Throws an {@link Obstacle} where it matters whose they are. */
export function discardOwnerless(
  steps: readonly Entry[],
  { targets, discarded }: { readonly targets: readonly Entry[]; readonly discarded: Set<Entry> },
): void {
  const ownerless = steps.filter(({ isInner, outer }) => isInner && outer === undefined);
  if (ownerless.length === 0) return;
  const discard = (some: readonly Entry[]) => some.forEach((step) => discarded.add(step));
  const isLater = (step: Entry) =>
    targets.some((one) => one === step || one.delivered && follows(step, one));
  discard(ownerless.flatMap(withInner).filter(isLater).flatMap(withInner));
  discard(targets.flatMap(withOuter));
  const others = steps.filter((step) => !step.isInner && !discarded.has(step));
  const laterOuterOf = (inner: Entry) => others.find((step) => mayOwn(step, inner));
  for (const target of targets.flatMap(withOuter).filter((step) => ownerless.includes(step))) {
    const later = laterOuterOf(target);
    if (later === undefined) continue;
    throw new Obstacle(
      "the step is inside another, and the history doesn't tell which",
      `the step "${target.name}" is inside a step that has skipped it when it resumed, perhaps ` +
        `"${later.name}": rerun from that step`,
    );
  }
  const target = targets.find(({ kind, isInner }) => kind === "step" && !isInner);
  const inside = ownerless.filter((step) => !discarded.has(step) && !laterOuterOf(step));
  if (target === undefined || inside.length === 0) return;
  const unfinished = others.find(({ delivered }) => delivered === undefined);
  if (unfinished === undefined) return discard(inside.flatMap(withInner));
  throw new Obstacle(
    "it has inner steps that may belong to several steps",
    `the inner step "${inside[0]!.name}" may belong to "${target.name}" or to the unfinished ` +
      `"${unfinished.name}": rerun from the inner step, or first let the job finish that step`,
  );
}

export function mayOwn({ isInner, delivered }: Entry, inner: Entry): boolean {
  return !isInner && (delivered?.at ?? -1) > (inner.delivered?.at ?? Infinity);
}
