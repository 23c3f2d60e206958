/**
 * HeldJobs: jobs that are held on a real node.
 * @module
 */
import type { Client } from "./client.ts";
import { eventually } from "./eventually.ts";

/** Holds jobs of the handler `changing` in the queue `deploys`, and puts their next tries off. Returns their group. */
export async function holdJobs(client: Client, ids: readonly string[]): Promise<string> {
  const send = (method: string, path: string, body: unknown) =>
    client.request<{ failure?: string | null }>(path, {
      method,
      body: JSON.stringify(body),
      headers: { "content-type": "application/json" },
    });
  const groups = await Promise.all(ids.map(async (id) => {
    await send("POST", "/job", { id, name: "changing", queue: "deploys", payload: id });
    return await eventually(async () => {
      if (!(await send("GET", `/job/${id}`, undefined)).body.failure) return undefined;
      return (await send("PATCH", `/job/${id}`, { delay: "1h" })).body.failure ?? undefined;
    }, { what: `the hold of ${id}` });
  }));
  return groups[0]!;
}
