/**
 * Kept: shapes as files. A part that occurs in many places (a job, in most answers) is written once, and referred to by
 * its number.
 * @module
 */
import { readRecording, writeRecording } from "../support/recordings.ts";
import { partsOf, type Shape } from "./shape.ts";

/** Shorter texts are repeated where they occur. */
const SHARED_CHARS_MIN = 100;

interface Kept {
  readonly shape: Shape;
  /** Each may name those before it. */
  readonly shared: readonly Shape[];
}

function fileOf(version: string, kind: string): URL {
  return new URL(`kept/${version}/${kind}.json.gz`, import.meta.url);
}

/** Writes the shape of a kind. */
export async function keep(version: string, kind: string, shape: Shape): Promise<void> {
  const counts = new Map<string, number>();
  const count = (one: Shape): void => {
    const text = JSON.stringify(one);
    const times = (counts.get(text) ?? 0) + 1;
    counts.set(text, times);
    if (times === 1) Object.values(partsOf(one)).forEach(count);
  };
  count(shape);
  const numbers = new Map<string, string>();
  const shared: Shape[] = [];
  const write = (one: Shape): Shape => {
    if (typeof one === "string") return one;
    const text = JSON.stringify(one);
    const known = numbers.get(text);
    if (known !== undefined) return known;
    const written = Object.fromEntries(
      Object.entries(one).map(([name, part]) => [name, write(part)]),
    );
    if (counts.get(text) === 1 || text.length < SHARED_CHARS_MIN) return written;
    numbers.set(text, `#${shared.push(written) - 1}`);
    return numbers.get(text)!;
  };
  const kept: Kept = { shape: write(shape), shared };
  await writeRecording(fileOf(version, kind), kept);
}

export async function readKept(version: string, kind: string): Promise<Shape> {
  const { shape, shared } = await readRecording<Kept>(fileOf(version, kind));
  const read: Shape[] = [];
  const whole = (one: Shape): Shape => {
    if (typeof one === "string") return /^#\d+$/.test(one) ? read[+one.slice(1)] as Shape : one;
    return Object.fromEntries(Object.entries(one).map(([name, part]) => [name, whole(part)]));
  };
  for (const one of shared) read.push(whole(one));
  return whole(shape);
}
