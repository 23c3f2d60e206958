/**
 * Command: what one command of the command line is: its operands, its options, what it becomes, and how it is
 * explained.
 * @module
 */
import { parseArgs } from "node:util";

import { firstChars } from "../runtime/cut.ts";
import { parseAsWritten } from "../runtime/json/numbers.ts";
import { withQuery } from "../sdk/typescript/client/address.ts";
import type { KeyChoice } from "./credentials.ts";
import { type OptionForm, type OptionName, OPTIONS } from "./options.ts";
import type { ReadText, World } from "./world.ts";

/** An answer of the API, parsed. */
export type Answer = Readonly<Record<string, unknown>>;

/** What a command's end tells scripts; help.ts says it to people. */
export type ExitCode = 0 | 1 | 2 | 3;

/** The exit codes. */
export const EXIT = { done: 0, refused: 1, usage: 2, unreachable: 3 } as const;

/** Whom a command asks, and how it tells what it found. */
export interface GlobalArguments {
  readonly url: string;
  /** Print JSON, for machines. */
  readonly json: boolean;
  /** The key that the node is shown, as far as the arguments say. */
  readonly credentials: KeyChoice;
  /** How arguments were understood that may mean something else. */
  readonly notes: readonly string[];
}

/** One request, and how to show its answer to people. */
export interface RequestPlan extends GlobalArguments {
  readonly kind: "plan";
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | null;
  readonly show: (answer: Answer) => string;
  /** What to say of an answer beside it, on standard error. */
  readonly remarks?: (answer: Answer) => readonly string[];
  /** Tells whether the answer says that what was asked for did not happen. */
  readonly failed?: (answer: Answer) => boolean;
  /** Rejects if the request must not be sent. */
  readonly check?: (plan: RequestPlan, world: World) => Promise<void>;
  /** For a request that is repeated: sends it and shows the answers itself. */
  readonly send?: (plan: RequestPlan, world: World) => Promise<ExitCode>;
  /** What goes on after the answer was shown; null: nothing. */
  readonly next: ((answer: Answer) => ProgramPlan) | null;
}

/** A command that is more than one request. */
export interface ProgramPlan extends GlobalArguments {
  readonly kind: "program";
  readonly operands: readonly string[];
  readonly values: Values;
  readonly run: RunProgram;
}

/** Does all of it, printing included. Rejects as the client does, and with an Error for what is wrong with the arguments. */
export type RunProgram = (plan: ProgramPlan, world: World) => Promise<ExitCode>;

const FORMS: typeof OPTIONS & Readonly<Record<string, OptionForm>> = OPTIONS;

/** The options as they were given. */
export type Values = ReturnType<typeof parseCommand>["values"];
/** What a command adds to a plan. */
export type Request =
  & Partial<
    Pick<
      RequestPlan,
      "method" | "headers" | "body" | "notes" | "remarks" | "failed" | "check" | "send"
    >
  >
  & Pick<RequestPlan, "path" | "show">
  & { readonly next?: (answer: Answer) => Pick<ProgramPlan, "operands" | "run"> };

/** What a command takes, and how it is explained. */
export interface CommandForm {
  /** Its operands, as help shows them: `NAME [PAYLOAD]`; absent: none. */
  readonly takes?: string;
  /** Least and most operands, where `takes` has a list. */
  readonly operands?: readonly [number, number];
  /** Beside the global ones. */
  readonly options?: readonly OptionName[];
  /** One line, beginning in lower case. */
  readonly summary: string;
  /** Sentences that follow the summary in the command's own help. */
  readonly details?: string;
  /** What options mean here, where that is not what they mean elsewhere. */
  readonly meanings?: Readonly<Partial<Record<OptionName, string>>>;
  /** Arguments that work, without the program's name; the first teaches the usual case. */
  readonly examples: readonly [string, ...string[]];
}

/** A command that is one request. */
export interface RequestCommand extends CommandForm {
  readonly request: (operands: readonly string[], values: Values, readText: ReadText) => Request;
}

/** A command that is a program of its own. */
export interface ProgramCommand extends CommandForm {
  readonly run: RunProgram;
}

/** A command. */
export type Command = RequestCommand | ProgramCommand;

/** Commands by their names, of one or two words. */
export type Commands = Readonly<Record<string, Command>>;

/**
 * Reads the arguments; throws where they are no options. Of those that count once the last one counts, so that an alias
 * may have some; `notes` say so where they differ.
 */
export function parseCommand(args: readonly string[]) {
  const { tokens, ...parsed } = parseArgs({
    args: [...args],
    options: FORMS,
    allowPositionals: true,
    tokens: true,
  });
  const counting: Readonly<Record<string, unknown>> = parsed.values;
  const others = tokens.flatMap((token) => {
    if (token.kind !== "option" || FORMS[token.name]?.type !== "string") return [];
    const counts = counting[token.name];
    return Array.isArray(counts) || token.value === counts ? [] : [token.name];
  });
  return { ...parsed, notes: [...new Set(others)].map(lastCounts) };
}

/** The words, and the options that no command has, of arguments that {@link parseCommand} may refuse. */
export function outlineOf(args: readonly string[]) {
  const { positionals, tokens } = parseArgs({
    args: [...args],
    options: FORMS,
    strict: false,
    tokens: true,
  });
  const unknown = tokens.filter((token) =>
    token.kind === "option" && !Object.hasOwn(FORMS, token.name)
  );
  return { words: positionals, unknown: unknown.map(({ index }) => args[index]!.split("=")[0]!) };
}

/** Least and most operands of a command. */
export function operandRange({ operands, takes }: CommandForm): readonly [number, number] {
  const words = takes?.split(" ") ?? [];
  return operands ?? [words.filter((word) => !word.startsWith("[")).length, words.length];
}

/** Said of an option that was given twice. */
export function lastCounts(name: string): string {
  return `--${name} is given twice: using the last value`;
}

/** The fields that were given. */
export function given(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

/** An option that takes something away by `none`. */
export function orNull(value: string | undefined): string | null | undefined {
  return value === "none" ? null : value;
}

/** The given fields, or undefined when there is none. */
export function givenAny(
  fields: Readonly<Record<string, unknown>>,
): Record<string, unknown> | undefined {
  const some = given(fields);
  return Object.keys(some).length === 0 ? undefined : some;
}

/** `value` as the JSON that the operand is, digit by digit; `@FILE` and `-` stand for texts elsewhere. Throws when it is none. */
export function readJson(operand: string, value: string, readText?: ReadText): unknown {
  const path = value === "-" ? value : value.startsWith("@") ? value.slice(1) : undefined;
  const isFile = path !== undefined && readText !== undefined;
  const text = isFile ? readText(path) : value;
  try {
    return parseAsWritten(text);
  } catch (error) {
    const shown = isFile ? path === "-" ? "the input" : path : firstChars(text, 100);
    const why = error instanceof Error ? error.message : error;
    throw new Error(`${operand} is not JSON: ${shown}: ${why}`);
  }
}

/** `value` as the number that `--option` takes. Throws when it is none. */
export function readNumber(option: string, value: string): number {
  const number = Number(value);
  if (value.trim() === "" || Number.isNaN(number)) throw new Error(`--${option} takes a number`);
  return number;
}

/** The same of an option that may be missing. */
export function optionalNumber(option: string, value: string | undefined): number | undefined {
  return value === undefined ? undefined : readNumber(option, value);
}

/** `value` as a whole number from 1 to `max`; `fallback` when it was not given. Throws when it is none. */
export function readCount(
  option: string,
  value: string | undefined,
  { fallback, max }: { readonly fallback: number; readonly max: number },
): number {
  if (value === undefined) return fallback;
  const number = readNumber(option, value);
  if (Number.isInteger(number) && number >= 1 && number <= max) return number;
  throw new Error(`--${option} takes a whole number from 1 to ${max}`);
}

/** Options that were not given are left out, so that the defaults of the API hold. */
export function queryText(values: Readonly<Record<string, string | string[] | undefined>>): string {
  return withQuery("", values);
}

/** The part of a request that sends `value` as JSON. */
export function jsonBody(value: unknown): Pick<Request, "body" | "headers"> {
  return { body: JSON.stringify(value), headers: { "content-type": "application/json" } };
}
