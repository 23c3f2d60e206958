/**
 * NamedAddresses: the pages and sections of the manual that messages name, in the working tree or in a release.
 *
 * The users of the previous release read today's manual, so what its messages name must stay where it is.
 * @module
 */
import { spawnSync } from "node:child_process";
import { slugOf } from "./manual_links.ts";

/** Users see nothing of these. */
const NOT_SHOWN = ["*.md", "*_test.*", "bench", "sim", "tests", "tools", "sdk/python/tests"];
const COMMENT = /^\s*(\/\/|\/?\*)/;
/** As in `docs/tls.md`, `docs/tls.md#https`, or `See HTTPS in docs/tls.md`. */
const ADDRESS =
  /(?:\b[Ss]ee "?([A-Z][\w ]+?)"? in )?\b((?:docs|spec)\/[\w./-]+?\.md)(?:#([\w-]+))?/g;

/** The addresses in a line of source code, each as `PAGE` or `PAGE#ANCHOR`. A comment is no message. */
export function addressesIn(line: string): string[] {
  if (COMMENT.test(line)) return [];
  return [...line.matchAll(ADDRESS)].map(([, heading, page = "", anchor]) => {
    const section = heading === undefined ? anchor : slugOf(heading);
    return section === undefined ? page : `${page}#${section}`;
  });
}

/** Those of a commit in the repository at `root`, or else of its working tree. */
export function namedAddresses(root: string, commit?: string): string[] {
  const search = [
    "grep",
    "-hI",
    "-e",
    "\\(docs\\|spec\\)/.*\\.md",
    commit ?? "--untracked",
    "--",
    ".",
  ];
  const { status, stdout, stderr } = spawnSync(
    "git",
    [...search, ...NOT_SHOWN.map((path) => `:!${path}`)],
    { cwd: root, encoding: "utf8" },
  );
  if (status !== 0) throw new Error(`git grep found no address of the manual: ${stderr}`);
  return [...new Set(stdout.split("\n").flatMap(addressesIn))];
}
