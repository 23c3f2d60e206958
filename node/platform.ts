/**
 * Platform: the systems on which a node can run.
 * @module
 */

/** Why no node can run on the system `os`, and what to do; null: it can. */
export function platformProblem(os: typeof Deno.build.os): string | null {
  if (os !== "windows") return null;
  return "a node can't run on Windows, because it needs Unix sockets and signals. " +
    "Run it in WSL 2 (wsl --install) or in a container. " +
    "Commands that talk to a node, such as `orrery submit`, work on Windows.";
}
