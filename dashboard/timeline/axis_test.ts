import assert from "node:assert/strict";
import { marksOf, placesOf } from "./axis.js";

const DAYS_3 = 3 * 86_400_000;
/** A sleep, a step of 20 ms, and another sleep. */
const MOMENTS = [DAYS_3 + 20, 0, DAYS_3, DAYS_3, 2 * DAYS_3 + 20];

Deno.test("a compressed axis has room for a short step between long sleeps, unlike one to scale", () => {
  const percents = (compressed: boolean) =>
    [...placesOf(MOMENTS, { compressed }).values()].map((place) => Math.round(place * 100));
  assert.deepEqual(percents(true), [0, 48, 52, 100]);
  assert.deepEqual(percents(false), [0, 50, 50, 100]);
  assert.deepEqual([...placesOf([7], { compressed: true })], [[7, 0]]);
});

Deno.test("an axis is labelled at its ends, and between them where there is room", () => {
  const marks = marksOf(placesOf(MOMENTS, { compressed: true }));
  assert.deepEqual(marks.map(([ms]) => ms), [0, DAYS_3, 2 * DAYS_3 + 20]);
});
