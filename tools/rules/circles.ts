/**
 * Circles: files that import each other, directly or by others.
 *
 * Which of them runs first depends on who asks, and it finds the others half made. Imports of types count, too: none of
 * such files can be understood, or moved, without all others. Give what they share a file of its own, below them.
 * @module
 */
import type { FileFacts } from "./facts.ts";
import type { Finding } from "./findings.ts";
import { isTest, resolveSpecifier } from "./imports.ts";

/** One finding for each import that closes a circle outside of tests. */
export function checkCircles(files: readonly FileFacts[]): Finding[] {
  const findings: Finding[] = [];
  const importsOf = new Map(
    files.filter(({ path }) => !isTest(path)).map(({ path, imports }) => [
      path,
      imports.flatMap(({ text }) => resolveSpecifier(path, text) ?? []),
    ]),
  );
  const done = new Set<string>();
  const way: string[] = [];
  const visit = (path: string): void => {
    if (done.has(path)) return;
    const at = way.indexOf(path);
    if (at !== -1) {
      const problem = `imports itself: ${[...way.slice(at), path].join(" → ")}`;
      findings.push({ path, line: 0, problem });
      return;
    }
    way.push(path);
    importsOf.get(path)?.forEach(visit);
    way.pop();
    done.add(path);
  };
  for (const { path } of files) visit(path);
  return findings;
}
