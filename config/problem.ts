/**
 * What the checks between the sections of a configuration take and return.
 * @module
 */
import type { Config } from "./schema.ts";

/** A problem at a path like `queues.mail.rate` or a flag like `--http`. */
export interface Problem {
  readonly path: string;
  readonly message: string;
}

/** The sections that are valid by themselves. */
export type KnownSections = Partial<Config>;
