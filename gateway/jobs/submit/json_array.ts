/**
 * JsonArray: the jobs of a body that is one JSON array.
 *
 * Its items are counted before anything is parsed. A large array is parsed a piece at a time, after each has been
 * checked for its syntax: nothing is accepted of a body that is not JSON.
 * @module
 */
import { type Piece, piecesOf } from "../../../runtime/json/pieces.ts";
import { type JsonScan, scanJson } from "../../../runtime/json/scan.ts";
import { checkingJson } from "../../../runtime/json/syntax.ts";
import { isDeeper } from "../../../runtime/json/text.ts";
import type { Pacer } from "../../../runtime/pacer.ts";
import { depthProblem, parseScanned, syntaxProblem, valuesProblem } from "../../http/json_body.ts";
import { invalid, Problem } from "../../http/problem.ts";
import {
  BULK_DEPTH_MAX,
  BULK_ITEMS_MAX,
  JSON_DEPTH_MAX,
  JSON_VALUES_MAX,
  PARSED_AT_ONCE_VALUES_MAX,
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

type Items = Iterable<BulkItem | Problem>;

/** The items, or what is wrong with the whole. A job that is too deep or too large spoils only itself. */
export async function arrayItems(text: string, pacer: Pacer): Promise<Items | Problem> {
  await pacer.pause();
  const scan = scanJson(text);
  const tooDeep = depthProblem(scan, BULK_DEPTH_MAX);
  if (tooDeep !== null) return tooDeep;
  const isArray = /^\s*\[/.test(text);
  if (scan.outerCommas >= BULK_ITEMS_MAX) return isArray ? TOO_MANY : NO_ARRAY;
  if (scan.values <= PARSED_AT_ONCE_VALUES_MAX) return itemsAtOnce(text, scan);
  if (!isArray) return NO_ARRAY;
  const pieces: Piece[] = [];
  try {
    await pacer.pause();
    for (const piece of piecesOf(text)) {
      await pacer.pause();
      await pacer.map(checkingJson(piece.long ?? piece.text), () => {});
      pieces.push(piece);
    }
  } catch (error) {
    return syntaxProblem(error);
  }
  await pacer.pause();
  return itemsInPieces(pieces);
}

function itemsAtOnce(text: string, scan: JsonScan): Items | Problem {
  const parsed = parseScanned(text, scan);
  if (parsed instanceof Problem) return parsed;
  if (!Array.isArray(parsed.value)) return NO_ARRAY;
  const someTooDeep = scan.depth > JSON_DEPTH_MAX + 1;
  const chars = Math.ceil(text.length / parsed.value.length);
  return parsed.value.values().map(
    (value) => someTooDeep && isDeeper(value, JSON_DEPTH_MAX) ? TOO_DEEP : { value, chars },
  );
}

/** The pieces are valid JSON, and each is let go when its items are taken. */
function* itemsInPieces(pieces: Piece[]): Items {
  for (let piece; (piece = pieces.shift()) !== undefined;) {
    const { text, long } = piece;
    const scan = scanJson(long ?? text);
    if (long === undefined) {
      yield* itemsAtOnce(text, scan) as Items;
      continue;
    }
    const parsed = scan.depth > JSON_DEPTH_MAX
      ? TOO_DEEP
      : valuesProblem(scan, JSON_VALUES_MAX) ?? parseScanned(long, scan);
    yield parsed instanceof Problem ? parsed : { ...parsed, chars: long.length };
  }
}
