/**
 * OldLibraries: refuses Orrery's own libraries from before the previous release, which get options and answers wrong.
 *
 * The status is 400, which they show and don't retry. Other programs aren't told by a version, and are all served.
 * @module
 */
import { isOlder, PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { Problem } from "./problem.ts";

/** Builds of a working copy may call themselves 0.0.0. */
const OWN_LIBRARY = /^orrery-(?:js|python|go)\/(?!0\.0\.0)(\d+\.\d+\.\d+)/;

/** `library` is a `User-Agent`, or a worker's `sdk`. Null: it is served. */
export function oldLibraryProblem(library: string | null): Problem | null {
  const [name, version] = OWN_LIBRARY.exec(library ?? "") ?? [];
  return version !== undefined && isOlder(version, PREVIOUS_RELEASE) ? refusalOf(name!) : null;
}

/** The same for the sender of a request. */
export function oldSenderProblem(headers: Headers): Problem | null {
  const agent = headers.get("user-agent");
  // The TypeScript client names no version. In Node, that of 0.9.0 has the name of `fetch`, but not its `Accept`.
  if (agent !== "node" || headers.has("accept")) return oldLibraryProblem(agent);
  const otherwise = ". If it has that version, a proxy removes the header Accept: let that pass";
  return refusalOf("this TypeScript library", otherwise);
}

function refusalOf(library: string, otherwise = ""): Problem {
  return new Problem(
    "old-library",
    `${library} is too old for this node, and nothing was done. ` +
      `Upgrade the library to ${PREVIOUS_RELEASE} or later (docs/upgrades.md)${otherwise}`,
  );
}
