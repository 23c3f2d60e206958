/**
 * JsonArray: the jobs of a body that is one JSON array.
 *
 * Its items are counted before anything is parsed. An array that would take too much memory as a whole is parsed one
 * job at a time, after each has been checked for its syntax: nothing is accepted of a body that is not JSON.
 * @module
 */
import { itemTexts } from "../../../runtime/json/part.ts";
import { scanJson } from "../../../runtime/json/scan.ts";
import { isDeeper } from "../../../runtime/json/text.ts";
import { depthProblem, parseScanned, syntaxProblem, valuesProblem } from "../../http/body.ts";
import { invalid, Problem } from "../../http/problem.ts";
import {
  ARRAY_VALUES_MAX,
  BULK_DEPTH_MAX,
  BULK_ITEMS_MAX,
  JSON_DEPTH_MAX,
  JSON_VALUES_MAX,
} from "../../limits.ts";
import type { BulkItem } from "./bulk_run.ts";

const NO_ARRAY = invalid([{
  path: "",
  message: "must be an array of jobs; POST /job takes a single one",
}]);
const TOO_MANY = invalid([{
  path: "",
  message: `must be at most ${BULK_ITEMS_MAX} jobs: stream them as application/x-ndjson`,
}], "too-large");
const TOO_DEEP = invalid([{
  path: "payload",
  message: `must be nested at most ${JSON_DEPTH_MAX} levels deep`,
}]);

/** The items, or what is wrong with the whole. A job that is too deep or too large spoils only itself. */
export function arrayItems(text: string): Iterable<BulkItem | Problem> | Problem {
  const scan = scanJson(text);
  const tooDeep = depthProblem(scan, BULK_DEPTH_MAX);
  if (tooDeep !== null) return tooDeep;
  const isArray = /^\s*\[/.test(text);
  if (scan.outerCommas >= BULK_ITEMS_MAX) return isArray ? TOO_MANY : NO_ARRAY;
  if (scan.values > ARRAY_VALUES_MAX) return isArray ? oneAtATime(text) : NO_ARRAY;
  const parsed = parseScanned(text, scan);
  if (parsed instanceof Problem) return parsed;
  if (!Array.isArray(parsed.value)) return NO_ARRAY;
  const someTooDeep = scan.depth > JSON_DEPTH_MAX + 1;
  const chars = Math.ceil(text.length / parsed.value.length);
  return parsed.value.values().map(
    (value) => someTooDeep && isDeeper(value, JSON_DEPTH_MAX) ? TOO_DEEP : { value, chars },
  );
}

function oneAtATime(text: string): Iterable<BulkItem | Problem> | Problem {
  let items: readonly string[];
  try {
    items = itemTexts(text);
  } catch (error) {
    return syntaxProblem(error);
  }
  for (const item of items) {
    const scan = scanJson(item);
    const parsed = scan.values > JSON_VALUES_MAX ? null : parseScanned(item, scan, JSON.parse);
    if (parsed instanceof Problem) return parsed;
  }
  return items.values().map((item) => {
    const scan = scanJson(item);
    const parsed = scan.depth > JSON_DEPTH_MAX
      ? TOO_DEEP
      : valuesProblem(scan, JSON_VALUES_MAX) ?? parseScanned(item, scan);
    return parsed instanceof Problem ? parsed : { ...parsed, chars: item.length };
  });
}
