/**
 * OlderLibraries: recognises the libraries from before the scope `observe`, which take hidden values for empty ones.
 * @module
 */
import { forbidden } from "../auth/access_requirements.ts";
import type { Problem } from "../http/problem.ts";
import { isOldLibrary } from "../schemas/old_libraries.ts";

/** The refusal of an observer's request with these headers, if they show such a library. */
export function refusalOfOlderLibrary(headers: Headers): Problem | undefined {
  const agent = headers.get("user-agent") ?? "";
  // In Node, the TypeScript client had the name of `fetch`, but not its `Accept`. Elsewhere, it can't be recognised.
  const isOlder = agent === "node" && !headers.has("accept") || isOldLibrary(agent);
  if (!isOlder) return undefined;
  return forbidden(
    "a library before 0.10.0 would take the values that the scope observe hides for empty ones: " +
      "upgrade the library, or use a key with the scope read",
    { scope: "read" },
  );
}
