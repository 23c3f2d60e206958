import assert from "node:assert/strict";
import type { JobEvent } from "../actors/job/events.ts";
import { warnOfLostPlaces } from "./lost_places.ts";

Deno.test("a node that takes places away says so once", () => {
  const lines: string[] = [];
  const { changed } = warnOfLostPlaces((_, message) => void lines.push(message));
  const eventOf = (place?: unknown) => ({ before: { place } }) as JobEvent;
  changed!([eventOf()]);
  assert.equal(lines.length, 0);
  for (const starts of [1, 2]) changed!([eventOf(), eventOf({ atMs: 0, starts })]);
  assert.equal(lines.length, 1);
  assert.match(lines[0]!, /Give all nodes the same value/);
});
