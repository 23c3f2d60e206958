/**
 * Entries: the stored steps and waits that unchanged code comes to again, in their order.
 *
 * Whatever followed a try that a retry runs again is optional, because the handler may take another way this time.
 * @module
 */
import {
  BACKOFF,
  isMarker,
  type StoredWaits,
  waitId,
  type WaitKind,
} from "../../actors/job/attempt/waits.ts";
import { Map, Object } from "../attempt/primordials.ts";
import type { StoredTry } from "../steps/step_history.ts";
import { keyOf, withoutKey } from "../../actors/job/attempt/keys.ts";

/** One use of a step or wait. Its name has its key. */
export interface Use {
  readonly kind: "step" | WaitKind;
  readonly name: string;
  readonly turn: number;
}

export interface Entry extends Use {
  readonly id: string;
  readonly key: string | undefined;
  /** Infinite for an open wait. */
  readonly position: number;
  /** A replay may pass it over. */
  readonly isOptional: boolean;
  /** It is a step that has completed. */
  readonly isDone: boolean;
}

/** How a change of this step or wait is named when an operator accepts it. */
export function changeOf({ kind, name }: Pick<Use, "kind" | "name">): string {
  return `${kind}:${withoutKey(name)}`;
}

export function entriesOf(tries: readonly StoredTry[], waits: StoredWaits | undefined): Entry[] {
  const { ended = [], open = [], accepted = [] } = waits ?? {};
  const inner = new Set(
    tries.flatMap(({ step }) =>
      step.inner.map(([name, turn]) => waitId({ kind: "step", name, turn }))
    ),
  );
  const lines = [
    ...tries.filter(({ name }) => !isMarker(name)).map(({ name, turn, step }) =>
      Object.assign({}, step, { id: waitId({ kind: "step", name, turn }) })
    ),
    ...ended.map(({ id, position }) => ({ id, position, again: id === "" })),
  ].sort((one, other) => one.position - other.position);
  const lastAt = new Map(lines.map(({ id, position }) => [id, position]));
  const entries: Entry[] = [];
  let optionalUpTo = -1;
  for (
    const line of [...lines, ...open.map(({ id }) => ({ id, position: Infinity, again: false }))]
  ) {
    const { id, position } = line;
    const last = lastAt.get(id) ?? position;
    if (id === "" || line.again && last === position) optionalUpTo = Infinity;
    else if (last > position) {
      if (!("backoffMs" in line)) optionalUpTo = Math.max(optionalUpTo, last - 1);
    } else if (!("nested" in line) && !inner.has(id)) {
      const use = useOf(id);
      const isOptional = position <= optionalUpTo ||
        accepted.length > 0 && accepted.includes(changeOf(use));
      const isDone = use.kind === "step" && !("error" in line);
      if (use.kind === "sleep" && use.name.endsWith(BACKOFF)) continue;
      // V8 is slow to add fields to an object that begins with a spread.
      entries.push({ id, key: keyOf(use.name), position, isOptional, isDone, ...use });
    }
  }
  return entries;
}

export function useOf(id: string): Use {
  const turnAt = id.indexOf(":") + 1;
  const nameAt = id.indexOf(":", turnAt) + 1;
  return {
    kind: id.slice(0, turnAt - 1) as Use["kind"],
    turn: Number(id.slice(turnAt, nameAt - 1)),
    name: id.slice(nameAt),
  };
}
