/**
 * Backup: a node under load is backed up, and another one continues from the file in another folder: it has every job
 * that was accepted before, and none that was submitted afterwards. Measures the lag of jobs meanwhile.
 * @module
 */
import assert from "node:assert/strict";
import { type CliOutcome, runCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { PersistentLoad } from "../support/persistent_load.ts";
import { readLedger } from "../support/reconciliation.ts";
import { firstStarts } from "../support/start_lag_probe.ts";
import { Workspace } from "../support/workspace.ts";

export interface BackupOptions {
  /** Waiting jobs of 2 KB each, in thousands. */
  readonly thousands: number;
  readonly jobsPerSecond: number;
  readonly cli?: (...args: string[]) => Promise<CliOutcome>;
}

/** The results. */
export interface BackupSeen {
  readonly bytes: number;
  readonly tookMs: number;
  /** Of the jobs that were due during the backup. */
  readonly lagsMs: readonly number[];
}

/** Rejects when a promise is broken. */
export async function backup(
  { thousands, jobsPerSecond, cli = runCli }: BackupOptions,
): Promise<BackupSeen> {
  await using here = await Workspace.create({ handlers: ["ledger"] });
  await using there = await Workspace.create({ handlers: ["ledger"] });
  const { node, client } = await here.serve();
  // Starts the worker.
  await client.finish((await client.submit({ name: "ledger" })).id);
  const waiting = { name: "noop", queue: "later", delay: "1d", payload: "x".repeat(2_000) };
  for (let at = 0; at < thousands; at++) await client.bulk(Array(1_000).fill(waiting));
  const job = (index: number) => {
    const runAt = new Date(Date.now() + 200 + index % 100).toISOString();
    return { name: "ledger", payload: { index }, ...(index % 2 === 0 && { runAt }) };
  };
  const load = new PersistentLoad({ client, job, jobsPerSecond });
  const submitting = load.run();
  await eventually(() => load.accepted.size >= jobsPerSecond || undefined, { what: "load" });

  const [before, fromMs, file] = [[...load.accepted.keys()], Date.now(), there.path("backup.db")];
  const made = await cli("backup", file, "--url", node.url, "--json");
  const toMs = Date.now();
  load.stop();
  await submitting;
  assert.equal(made.code, 0, made.err);
  const { time, bytes, jobs } = JSON.parse(made.out);
  assert.match((await runCli("vacuum", here.path("orrery.db"))).err, /a node has the store open/);

  const restored = await runCli("restore", file, there.path("orrery.db"));
  assert.equal(restored.code, 0, restored.err);
  const other = (await there.serve()).client;
  const [originals = [], copies = []] = await Promise.all(
    [client, other].map((one) =>
      eventually(async () => {
        const all = await one.list("queue=default");
        return all.every(({ state }) => state === "completed") ? all : undefined;
      }, { what: "the end of all jobs", everyMs: 250 })
    ),
  );
  assert.deepEqual([(await other.counts()).total, copies.length + 1_000 * thousands], [jobs, jobs]);
  const payloads = new Map(originals.map(({ id, payload }) => [id, payload]));
  const copied = new Map(copies.map(({ id, payload }) => [id, payload]));
  for (const id of before) assert.deepEqual(copied.get(id) ?? "missing", payloads.get(id), id);
  assert.deepEqual(copies.filter(({ createdAt }) => createdAt > time), []);
  const starts = firstStarts(readLedger(await here.ledger()));
  const lagsMs = originals.flatMap(({ id, runAt }) => {
    const dueMs = Date.parse(runAt);
    return dueMs >= fromMs && dueMs <= toMs ? (starts.get(id) ?? Infinity) - dueMs : [];
  });
  return { bytes, tookMs: toMs - fromMs, lagsMs };
}
