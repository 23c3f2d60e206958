/**
 * Warnings: what Orrery has said about the jobs of a program in which nothing is wrong.
 * @module
 */
import { type Client, createClient } from "../../sdk/typescript/client.ts";
import type { NodeProcess } from "./node_process.ts";

/** The events about a program. The others are about the machine, which may be busy. */
const OF_PROGRAMS = /^(config|job|handler|worker|queue|schedule|flow)/;

/** The lines in the logs of all jobs, except those that match `own`, which the handlers write themselves. */
export async function linesOfJobs(
  client: Pick<Client, "job" | "jobs">,
  own?: RegExp,
): Promise<string[]> {
  const found: string[] = [];
  let cursor: string | undefined;
  do {
    const page = await client.jobs({ cursor });
    for (const { id, name } of page.jobs) {
      const { lines } = await client.job(id).logs();
      found.push(...lines.flatMap(({ text }) => own?.test(text) ? [] : [`${name}: ${text}`]));
    }
    cursor = page.cursor ?? undefined;
  } while (cursor !== undefined);
  return found;
}

/** The node's warnings and errors about its program, and {@link linesOfJobs}. */
export async function warningsOn(node: NodeProcess, own?: RegExp): Promise<string[]> {
  const ofJobs = await linesOfJobs(createClient({ url: node.url }), own);
  const ofNode = node.lines.filter(({ level, event }) =>
    (level === "warn" || level === "error") && OF_PROGRAMS.test(String(event))
  );
  return [...ofNode.map(({ event, message }) => `${event}: ${message}`), ...ofJobs];
}
