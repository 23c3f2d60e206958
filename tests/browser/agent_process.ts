/**
 * AgentProcess: a program of the example agent, in a process of its own.
 * @module
 */
import { eventually } from "../support/eventually.ts";
import { ROOT } from "../support/node_process.ts";

/** Runs a file of the example, and collects what it prints. */
export function run(file: string, env: Record<string, string>, args: string[] = []) {
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "--allow-all", `examples/agent/${file}`, ...args],
    cwd: ROOT,
    env: { AGENT_BASE_URL: "", AGENT_API_KEY: "", ...env },
    stdout: "piped",
  }).spawn();
  let output = "";
  let hasEnded = false;
  const ended = Promise.all([
    child.status.then(() => hasEnded = true),
    child.stdout.pipeThrough(new TextDecoderStream()).pipeTo(
      new WritableStream({ write: (text) => void (output += text) }),
    ),
  ]);
  return {
    printed: (pattern: RegExp) =>
      eventually(() => pattern.exec(output)?.[1], { what: () => `${pattern} in ${output}` }),
    async end(signal: Deno.Signal) {
      if (!hasEnded) child.kill(signal);
      await ended;
    },
  };
}
