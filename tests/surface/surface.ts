/**
 * Surface: everything that users' programs rely on, read from this file's tree.
 *
 * `deno run -A tests/surface/surface.ts` writes it to `kept/VERSION/`: later trees must still have it.
 * @module
 */
import { VERSION } from "../../runtime/version.ts";
import { readImports, readNames, readPackages } from "./code.ts";
import { keep } from "./kept.ts";
import { readGo, readPython, readSql } from "./languages.ts";
import { readGraph, readProblems, readRoutes } from "./served.ts";
import type { Shape } from "./shape.ts";
import { readCommands, readConfiguration, readMetrics, readStart } from "./started.ts";

/** How each kind is read. */
export const SURFACE: Readonly<Record<string, () => Shape | Promise<Shape>>> = {
  routes: readRoutes,
  graph: readGraph,
  problems: readProblems,
  commands: readCommands,
  start: readStart,
  configuration: readConfiguration,
  metrics: readMetrics,
  imports: readImports,
  names: readNames,
  packages: readPackages,
};

/** The kinds that can only be read with another program. */
export const OTHER_LANGUAGES = {
  python: { read: readPython, needs: "python3" },
  go: { read: readGo, needs: "go" },
  sql: { read: readSql, needs: "pg_ctlcluster" },
} as const;

if (import.meta.main) {
  for (const [kind, read] of Object.entries(SURFACE)) await keep(VERSION, kind, await read());
  for (const [kind, { read }] of Object.entries(OTHER_LANGUAGES)) {
    await keep(VERSION, kind, await read());
  }
}
