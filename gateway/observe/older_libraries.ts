/**
 * OlderLibraries: recognises the libraries from before the scope `observe`, which take hidden values for empty ones.
 * @module
 */
import { forbidden } from "../auth/access_requirements.ts";
import type { Problem } from "../http/problem.ts";

/** Those for Python and Go name their version. */
const BEFORE_OBSERVE = /^orrery-(?:python|go)\/0\.\d\./;

/** The refusal of an observer's request with these headers, if they show such a library. */
export function refusalOfOlderLibrary(headers: Headers): Problem | undefined {
  const agent = headers.get("user-agent") ?? "";
  // In Node, the TypeScript client had the name of `fetch`, but not its `Accept`. Elsewhere, it can't be recognised.
  const isOlder = BEFORE_OBSERVE.test(agent) || agent === "node" && !headers.has("accept");
  if (!isOlder) return undefined;
  return forbidden(
    "a library before 0.10.0 would take the values that the scope observe hides for empty ones: " +
      "upgrade the library, or use a key with the scope read",
    { scope: "read" },
  );
}
