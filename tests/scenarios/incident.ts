/**
 * Incident: the tools of an engineer on call, on a real node with any store.
 * @module
 */
import assert from "node:assert/strict";
import { runCli } from "../support/cli.ts";
import { twoWorkersAt, WORKERS } from "../support/sick_worker.ts";
import { Workspace } from "../support/workspace.ts";
import { compareBulkActions } from "./bulk_actions.ts";

/** Starts a node on the store at this URL; without one, on SQLite. */
export async function handleIncident(test: Deno.TestContext, store?: string): Promise<void> {
  await using workspace = await Workspace.create({ inline: ["flaky"] });
  const { url } = await workspace.start(store ? { store } : {});
  await test.step("a sick worker is found, and pauses hold its jobs", () => sickWorker(url));
  await test.step("bulk actions match a plain filter", () => compareBulkActions(url));
}

async function orrery(url: string, line: string): Promise<string> {
  const { code, out, err } = await runCli(...line.split(" "), "--url", url);
  assert.equal(code, 0, `${line}: ${err}`);
  return out;
}

async function sickWorker(url: string): Promise<void> {
  const { submit, run, stop } = twoWorkersAt([url]);
  await submit([..."gh"], 2);
  await run("sound", 2);
  await submit([..."abcdef"], 2);
  await run("sick", 6);
  assert.match(await orrery(url, "workers"), /FAILING WORKER.*\n.*sick-host +6\/6/);
  assert.match(await orrery(url, "failures --retrying"), /~retrying +6 /);
  await orrery(url, "update a --concurrency-key acme");
  const pauses = [`worker pause ${WORKERS.sick}`, "tenant pause acme", "handler pause resize"];
  for (const line of pauses) await orrery(url, line);
  assert.equal((await orrery(url, "pauses")).match(/^(worker|tenant|handler) /gm)?.length, 3);
  assert.match(await orrery(url, `run-all --worker ${WORKERS.sick}`), /^6 matched {2}6 done/);
  assert.match(await orrery(url, "backlog"), /^images +\S+ +6 /m);
  assert.match(await orrery(url, "get b"), /handler-paused/);
  await orrery(url, "handler resume resize");
  await run("sound", 5);
  assert.match(await orrery(url, "get a"), /tenant-paused/);
  await orrery(url, "tenant resume acme");
  await run("sound", 1);
  await stop();
}
