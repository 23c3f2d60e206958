/**
 * Unheard: the marks of unheard waits, as they are stored.
 *
 * Intuition: they hold only until the handler's next report. A node that doesn't know them would keep them inside the
 * waits, and a signal would later be withheld from a wait that is awaited. As an annotation, they go with its first commit.
 * @module
 */
import type { JobWaits } from "../waits/state.ts";

/** Their places among the open waits; undefined: there are none. */
export function unheardIn({ open }: JobWaits): number[] | undefined {
  const places = open.flatMap(({ unheard }, at) => unheard ? at : []);
  return places.length === 0 ? undefined : places;
}

export function withoutUnheard(waits: JobWaits): JobWaits {
  if (!waits.open.some(({ unheard }) => unheard)) return waits;
  return { ...waits, open: waits.open.map(({ unheard: _, ...wait }) => wait) };
}

/** Reverses {@link withoutUnheard}. */
export function withUnheard(waits: JobWaits, places: readonly unknown[]): JobWaits {
  if (places.length === 0) return waits;
  const marked = new Set(places);
  const open = waits.open.map((wait, at) =>
    marked.has(at) ? { ...wait, unheard: true as const } : wait
  );
  return { ...waits, open };
}
