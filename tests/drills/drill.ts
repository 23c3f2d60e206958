/**
 * Drill: brings faults upon one site under load, one after another, and judges each while it lasts and afterwards.
 *
 * In the long form a fault lasts a minute, or `ORRERY_TESTS_SECONDS`. In the short one it lasts until all that must
 * happen during it has happened.
 * @module
 */
import assert from "node:assert/strict";
import { FINAL_STATES } from "../support/client.ts";
import { pause } from "../support/eventually.ts";
import { folderOfRelease, type Release } from "../support/previous_release.ts";
import { LONG } from "../support/test_length.ts";
import { type Fault, type FaultName, FAULTS } from "./faults.ts";
import {
  broken,
  checkAlerts,
  checkBlame,
  checkRates,
  checkRepeats,
  checkSafety,
  checkStarted,
  type Evidence,
  longestGaps,
  longestWaits,
  stoppedKinds,
  unfinished,
} from "./judge.ts";
import { isCancelled, Load, SCHEDULES, startApplication } from "./load.ts";
import { SessionWatch } from "./session_watch.ts";
import { type Alert, canHaveSite, NEWCOMER, Site } from "./site.ts";
import type { StoreName } from "./store.ts";

const WARM_UP_MS = LONG ? 5_000 : 2_000;
const FAULT_MS = 1_000 * Number(Deno.env.get("ORRERY_TESTS_SECONDS") ?? (LONG ? 60 : 8));
/** The load's jobs that never end by themselves must outlast a fault. */
const FAULT_MS_MAX = 1_200_000;
/** How long a kind of job may pause. */
const GAP_MS_MAX = { cut: 10_000, partial: 30_000 };
/** A single job may wait this much longer than its kind: for a lease, or behind others in a limited queue. */
const WAIT_EXTRA_MS = 15_000;
/** Ends a wait for something that won't come. */
const PATIENCE_MS = 120_000;
/** An excluded node may wait for 160 s before it rejoins. */
const REJOIN_PATIENCE_MS = 200_000;
/** A cluster keeps up with its load if each job starts within this time. */
const KEEPS_UP_MS = 4_000;
/** With a slow store, the usual load is more than the small workers can do. */
const SLOW_PACE = 1 / 3;
const WORKER_WARNINGS_SHOWN = 5;

/** Registers the test of one store. `short`: its part of the faults in the short form; `long`: those of the long one. */
export async function drillTest(
  store: StoreName,
  { short, long }: { readonly short: readonly FaultName[]; readonly long?: readonly FaultName[] },
): Promise<void> {
  const all = Object.keys(FAULTS);
  const names = Deno.env.get("ORRERY_TESTS_FAULTS")?.split(",") ?? (LONG ? long ?? all : short);
  assert.ok(
    FAULT_MS > 0 && FAULT_MS <= FAULT_MS_MAX,
    `ORRERY_TESTS_SECONDS takes a number up to ${FAULT_MS_MAX / 1_000}`,
  );
  assert.ok(names.every((name) => all.includes(name)), `ORRERY_TESTS_FAULTS takes some of ${all}`);
  const release = Deno.env.get("ORRERY_TESTS_RELEASE") as Release | undefined;
  const ignore = !await canHaveSite();
  Deno.test(`one bad member doesn't stop a cluster on ${store}`, { ignore }, async () => {
    await using site = await Site.start(store, release && await folderOfRelease(release));
    const ofWorkers: string[] = [];
    await using _ = await startApplication(site, ofWorkers);
    const failed: string[] = [];
    for (const name of new Set(names)) {
      const { figures, failures } = await drill(site, name as FaultName)
        .catch((error) => ({ figures: "not finished", failures: [String(error)] }));
      const warnings = [
        ...site.takeWarnings(),
        ...ofWorkers.splice(0).slice(0, WORKER_WARNINGS_SHOWN),
      ];
      console.log(`${failures.length === 0 ? "ok" : "FAILED"} ${store} ${name}: ${figures}`);
      if (failures.length === 0) continue;
      for (const line of failures) console.log(`  - ${line}`);
      for (const line of warnings) console.log(`      ${line.replaceAll("\n", " ").slice(0, 300)}`);
      failed.push(name);
    }
    assert.ok(failed.length === 0, `failed: ${failed.join(", ")}`);
  });
}

async function drill(site: Site, name: FaultName) {
  const fault: Fault = FAULTS[name];
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => site.stop(NEWCOMER));
  if (fault.fourth !== undefined) await site.launch(NEWCOMER, fault.fourth);
  const before = await untilNone(() => site.unwell(), REJOIN_PATIENCE_MS);
  // Only traffic shows that a link half works.
  const options = { pace: fault.slows ? SLOW_PACE : 1, easesOff: !LONG && !fault.partial };
  const load = cleanUp.use(new Load(site, name, options));
  if (LONG) before.push(...await untilNone(() => warmUp(site, load)));
  else await pause(WARM_UP_MS);
  const sessions = cleanUp.use(await SessionWatch.start(site));
  const fromMs = Date.now();
  const during = await endure(site, { fault, load, sessions }).finally(async () => {
    await site.parts.network.mend();
    await fault.end?.(site);
  });
  load.stop();
  const endedMs = Date.now();
  const unwell = await untilNone(() => site.unwell(), REJOIN_PATIENCE_MS);
  const wellMs = Date.now() - endedMs;
  const endings = await checkEndings(site, load).catch((error) => [String(error)]);
  const failures = [
    ...before.map((line) => `before: ${line}`),
    ...during.failures,
    ...[...unwell, ...endings].map((line) => `afterwards: ${line}`),
    ...sessions.checkNumbers(),
    ...fault.harmless ? await checkHarmless(site, { load, fromMs }) : [],
  ];
  const figures = [...during.figures, ...sessions.figures(), `all ready ${seconds(wellMs)} after`];
  return {
    failures,
    figures: [...figures, `load average ${Deno.loadavg()[0]?.toFixed(1)}`].join("; "),
  };
}

/**
 * Runs the load for a while, and returns a line if the cluster has fallen behind, once it has caught up. Nodes that have
 * just started are slow, and their backlog would count against the fault.
 */
async function warmUp(site: Site, load: Load): Promise<string[]> {
  const check = async () => checkStarted(await evidenceOf(site, load), Date.now() - KEEPS_UP_MS);
  await pause(WARM_UP_MS);
  const behind = await check();
  if (behind.length > 0) await load.holdDuring(() => untilNone(check));
  return behind.map((line) => `the cluster doesn't keep up, even without a fault: ${line}`);
}

/** No node was excluded, which always raises an alert, and no job was repeated. */
async function checkHarmless(
  site: Site,
  { load, fromMs }: { readonly load: Load; readonly fromMs: number },
): Promise<string[]> {
  const alerts = site.parts.alerts.filter(({ atMs }) => atMs >= fromMs);
  return [
    ...broken("nodes were excluded", alerts.map(({ message }) => message)),
    ...checkRepeats(await evidenceOf(site, load)),
  ];
}

/** Begins the fault, and judges what happens while it lasts. */
async function endure(
  site: Site,
  { fault, load, sessions }: {
    readonly fault: Fault;
    readonly load: Load;
    readonly sessions: SessionWatch;
  },
) {
  await fault.prepare?.(site);
  const fromMs = Date.now();
  await fault.begin?.(site);
  const [, ofFault] = await Promise.all([pause(FAULT_MS), fault.meanwhile?.(site)]);
  const gapMsMax = GAP_MS_MAX[fault.partial ? "partial" : "cut"];
  const markMs = Date.now() - (LONG ? gapMsMax + WAIT_EXTRA_MS : 0);
  const alerts = () => site.parts.alerts.filter(({ atMs }) => atMs >= fromMs);
  const check = async () => {
    const { ledger, jobs } = await evidenceOf(site, load);
    const reachable = jobs.filter(({ kind }) => !fault.strands || kind !== "folder-cancelled");
    return [
      ...broken("kinds stopped", stoppedKinds({ ledger, jobs }, markMs)),
      ...fault.slows ? [] : checkStarted({ ledger, jobs: reachable }, markMs),
      ...checkAlerts(alerts(), fault),
      ...await sessions.checkLocks(),
      ...await fault.check?.(site, alerts()) ?? [],
    ];
  };
  const failures = [...ofFault ?? [], ...await (LONG ? check() : untilNone(check))];
  const toMs = Date.now();
  const evidence = await evidenceOf(site, load);
  const gaps = longestGaps(evidence, { fromMs, toMs }).map(({ kind, ms }) => ({ id: kind, ms }));
  const jobs = evidence.jobs.filter(({ dueMs }) => dueMs > fromMs - KEEPS_UP_MS);
  const waits = longestWaits({ ...evidence, jobs }, toMs);
  const texts = (some: typeof gaps) => some.map(({ id, ms }) => `${id} ${seconds(ms)}`);
  const over = (some: typeof gaps, msMax: number) => texts(some.filter(({ ms }) => ms > msMax));
  if (LONG && !fault.slows) {
    failures.push(
      ...broken("kinds paused too long", over(gaps, gapMsMax)),
      ...broken("waited too long", over(waits, gapMsMax + WAIT_EXTRA_MS)),
    );
  }
  if (LONG && fault.cause) failures.push(...checkBlame(alerts(), fault));
  // Messages that differ only in their figures are shown once.
  const alike = Map.groupBy(alerts(), ({ node, message }) => node + message.replace(/\d+/g, ""));
  const named = [...alike.values()].map((all) => {
    const { message, atMs } = all[0] as Alert;
    return `${all.length}×, first after ${seconds(atMs - fromMs)}: "${message}"`;
  });
  const figures = [
    `${seconds(toMs - fromMs)} from ${new Date(fromMs).toISOString().slice(11, 19)}`,
    `${load.jobs.length} jobs`,
    `longest gaps: ${texts(gaps.slice(0, 3)).join(", ")}`,
    `longest wait: ${texts(waits.slice(0, 1))}`,
    `alerts: ${named.join(", ") || "none"}`,
  ];
  return { failures, figures };
}

/** Waits until the jobs of a stopped load have ended and each schedule has fired, and judges all that has happened. */
export async function checkEndings(site: Site, load: Load): Promise<string[]> {
  const sinceMs = Date.now();
  const open = new Set(load.jobs);
  const wrong = new Map<string, string>();
  const stuck = await untilNone(async () => {
    const waiting: string[] = [];
    const listed = new Map((await site.client.list(`tag=${load.tag}`)).map((job) => [job.id, job]));
    for (const job of open) {
      const body = listed.get(job.id);
      if (body === undefined || !FINAL_STATES.has(body.state)) {
        waiting.push(`${job.id} (${body ? `${body.state}: ${body.waiting?.detail}` : "missing"})`);
        continue;
      }
      open.delete(job);
      if (body.state === (isCancelled(job) ? "cancelled" : "completed")) continue;
      wrong.set(job.id, `${job.id} (${body.state} at ${body.finishedAt}: ${body.error?.message})`);
    }
    const stopped = stoppedKinds(await evidenceOf(site, load), sinceMs);
    return [
      ...broken("never ended", waiting),
      ...broken("schedules stand", stopped.filter((kind) => SCHEDULES.includes(kind))),
    ];
  });
  const evidence = await evidenceOf(site, load);
  const others = load.jobs.filter((job) => !open.has(job) && !wrong.has(job.id));
  return [
    ...stuck,
    ...broken("requests were refused", load.refusals),
    ...broken("ended wrongly", [...wrong.values()]),
    ...broken("completed without a whole run", unfinished({ ...evidence, jobs: others })),
    ...checkSafety(evidence),
    ...LONG ? checkRates(evidence) : [],
  ];
}

export async function evidenceOf(site: Site, { beganMs, jobs }: Load): Promise<Evidence> {
  return { ledger: await site.ledger(beganMs), jobs };
}

/** Repeats a check until it finds nothing, or patience ends; returns what it found last. */
async function untilNone(
  check: () => Promise<string[]>,
  patienceMs = PATIENCE_MS,
): Promise<string[]> {
  for (const untilMs = Date.now() + patienceMs;; await pause(1_000)) {
    const found = await check();
    if (found.length === 0 || Date.now() > untilMs) return found;
  }
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
