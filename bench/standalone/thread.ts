/**
 * Thread: how long one large request keeps a node from answering `/healthz`.
 *
 * It counts the processor time of the node's main thread, which other programs on the machine hardly change. Linux only.
 * @module
 */
import { mainThreadMs } from "../harness/processor_time.ts";
import { type NodeProcess, startNodeProcess } from "../orrery/node_process.ts";
import { LARGE_REQUESTS, type LargeRequest } from "./large_requests.ts";

/** A node goes on working after its answer, as for the jobs of a flow: so many more probes count. */
const PROBES_AFTER = 50;
/** Between two probes, so that they don't load the node, ms. */
const PROBE_PAUSE_MS = 2;

/** Returns the lines of a Markdown table. */
export async function measureThread(): Promise<string[]> {
  const dir = await Deno.makeTempDir({ prefix: "orrery-bench-" });
  const node = await startNodeProcess(`sqlite:${dir}/orrery.db`);
  try {
    const lines = [
      "| request | with | longest without an answer | processor time |",
      "| --- | --- | --- | --- |",
    ];
    for (const request of LARGE_REQUESTS) lines.push(await rowOf(node, request));
    return lines;
  } finally {
    await node.stop("SIGKILL");
    await Deno.remove(dir, { recursive: true });
  }
}

/** Sends the request, and probes the node meanwhile. */
async function rowOf(
  { url, pid }: Pick<NodeProcess, "url" | "pid">,
  { route, what, status, body, headers }: LargeRequest,
): Promise<string> {
  const [method, path] = route.split(" ") as [string, string];
  const value = body();
  const bytes = new TextEncoder().encode(typeof value === "string" ? value : JSON.stringify(value));
  const startMs = mainThreadMs(pid);
  let probesLeft = Infinity;
  const answered = fetch(new URL(path, url), {
    method,
    headers: { "content-type": "application/json", ...headers },
    body: bytes,
  }).then(async (response) => {
    const text = await response.text();
    return response.status === status
      ? ""
      : ` (unexpected: ${response.status} ${text.slice(0, 200)})`;
  }, (error) => ` (unexpected: ${error})`).finally(() => probesLeft = PROBES_AFTER);
  let longestMs = 0;
  for (let lastMs = startMs; probesLeft-- > 0;) {
    await new Promise((resume) => setTimeout(resume, PROBE_PAUSE_MS));
    await (await fetch(new URL("/healthz", url))).bytes();
    const nowMs = mainThreadMs(pid);
    longestMs = Math.max(longestMs, nowMs - lastMs);
    lastMs = nowMs;
  }
  return `| \`${route}\` | ${what}${await answered} | ${longestMs.toFixed(0)} ms | ` +
    `${(mainThreadMs(pid) - startMs).toFixed(0)} ms |`;
}
