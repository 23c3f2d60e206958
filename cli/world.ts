/**
 * World: what the command line has of the outside; tests give their own.
 * @module
 */
import type { Wait } from "../sdk/typescript/client/requester.ts";
import type { FileInput } from "../services/import/file_input.ts";

/** A file of a folder. */
export interface FolderFile {
  readonly path: string;
  /** It is a link to one: folders that are mounted may hold nothing else. */
  readonly isLink: boolean;
}

/** The outside. */
export interface World {
  /** A line to stdout: what was asked for. */
  readonly print: (line: string) => void;
  /** Text to stdout, which needn't end a line; null unless that is a terminal. */
  readonly write: ((text: string) => void) | null;
  /** A line to stderr: what went wrong, or how something was understood. */
  readonly complain: (line: string) => void;
  /** Shows `text` in place of what it showed before, and `""` takes it away; null where nobody looks on. */
  readonly status: ((text: string) => void) | null;
  /** Asks a question, and waits for yes or no; null where nobody can answer. */
  readonly confirm: ((question: string) => boolean) | null;
  /** Resolves at Ctrl-C or SIGTERM, which don't end the process until `until` aborts. */
  readonly interrupted: (until: AbortSignal) => Promise<void>;
  readonly env: (name: string) => string | undefined;
  readonly fetch: typeof fetch;
  readonly readText: ReadText;
  /** `-` is stdin. Rejects when it cannot be read; a file that is neither text nor a workbook is refused as a whole. */
  readonly openFile: (path: string) => Promise<FileInput>;
  /** The files of a folder, without hidden ones, sorted; undefined when the path is no folder. */
  readonly filesIn: (path: string) => readonly FolderFile[] | undefined;
  readonly wallMs: () => number;
  /** Monotonic, for spans. */
  readonly nowMs: () => number;
  readonly wait: Wait;
  readonly randomBytes: (count: number) => Uint8Array;
}

/** Reads a file's text, or stdin's for `-`; throws when it cannot. */
export type ReadText = (path: string) => string;
