/**
 * TestWeight: how much of the machine a test file needs, so that its nodes and workers keep their leases.
 * @module
 */
import { existsSync } from "node:fs";
import { posix } from "node:path";

/** No other file runs beside these. Their workers have leases, timeouts or time limits of a few seconds. */
export const ALONE_FILES: readonly string[] = [
  "tests/sdk/conformance/deadlines_test.ts",
  "tests/sdk/conformance/failover_test.ts",
  "tests/sdk/conformance/sick_node_test.ts",
];

const STARTS_CLUSTER = /\bClusterRig\.(start|on)\(|\bclusterSuite\(|\bguaranteesTest\(/;
const NAMES_THIRD_NODE = /\bNODE_NAMES\b|"b", "c"/;
const RELATIVE_IMPORTS = /(?<=^(?:import|\})[^;\n]* from ")\.[^"]+\.ts(?=")/gm;

/**
 * The nodes that a file runs at once: 1, 2, or 3 for three and more. This is an estimate from its text and that of its
 * helpers. Those in `tests/support/` don't count, because they only offer clusters.
 */
export function countNodes(file: string): number {
  const reached = new Set([file]);
  let text = "";
  for (const path of reached) {
    if (!/^tests\/(?!support\/)/.test(path) || !existsSync(path)) continue;
    const own = Deno.readTextFileSync(path);
    text += own;
    for (const name of own.match(RELATIVE_IMPORTS) ?? []) reached.add(posix.join(path, "..", name));
  }
  return !STARTS_CLUSTER.test(text) ? 1 : NAMES_THIRD_NODE.test(text) ? 3 : 2;
}
