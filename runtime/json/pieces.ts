/**
 * JsonPieces: cuts a long array or object at its commas into short ones, because `JSON.parse` can't be interrupted.
 * @module
 */
import { unitAt } from "../units.ts";
import { stringEnd, towardsBracket } from "./scan.ts";
import { behindBlanks } from "./syntax.ts";

/** A piece has about so many characters, and at most twice as many, unless it is one long member. */
export const PIECE_CHARS = 32 * 1024;

/** Neighbouring members of an array or an object. */
export interface Piece {
  /** An array or an object of only these members. */
  readonly text: string;
  /** If it has a single member that is too long for a piece: its text, with its key if it has one. */
  readonly long?: string;
}

/**
 * Cuts an array or an object that is not empty. It is valid JSON if each piece is, and this throws no `SyntaxError`.
 */
export function* piecesOf(text: string): Generator<Piece> {
  const opening = behindBlanks(text, 0);
  const [open, close] = text[opening] === "[" ? "[]" : "{}";
  const piece = (from: number, to: number) => open + text.slice(from, to) + close;
  let [pieceStart, memberStart, depth] = [opening + 1, opening + 1, 0];
  for (let at = opening + 1; at < text.length; at++) {
    const unit = unitAt(text, at);
    if (unit === 0x22) at = stringEnd(text, at);
    else if (unit === 0x5b || unit === 0x7b) depth++;
    else if (unit === 0x2c && depth > 0) at = towardsBracket(text, at) - 1;
    else if (unit === 0x5d || unit === 0x7d ? depth-- === 0 : unit === 0x2c) {
      const isLast = depth < 0;
      const isWrongEnd = isLast && (text[at] !== close || behindBlanks(text, at + 1) < text.length);
      if (isWrongEnd || behindBlanks(text, memberStart) === at) {
        throw new SyntaxError(`Unexpected character in JSON at or after position ${at}`);
      }
      if (at - memberStart > PIECE_CHARS) {
        if (pieceStart < memberStart) yield { text: piece(pieceStart, memberStart - 1) };
        yield { text: piece(memberStart, at), long: text.slice(memberStart, at) };
        pieceStart = at + 1;
      } else if (isLast || at - pieceStart > PIECE_CHARS) {
        yield { text: piece(pieceStart, at) };
        pieceStart = at + 1;
      }
      if (isLast) return;
      memberStart = at + 1;
    }
  }
  throw new SyntaxError("Unexpected end of JSON input");
}
