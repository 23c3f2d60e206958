/**
 * Rollback: finds what version 0.1.0 would refuse, misread or ignore in a store.
 * @module
 */
import { decodeSettings, SETTINGS_KIND } from "../../actors/alert/settings/behaviour.ts";
import { API_KEY_KIND, decodeApiKey } from "../../actors/api_key/behaviour.ts";
import { decodeFlow, FLOW_KIND } from "../../actors/flow/codec.ts";
import { JOB_KIND } from "../../actors/job/codec.ts";
import { QUEUE_KIND } from "../../actors/queue/behaviour.ts";
import { decodeSchedule, SCHEDULE_KIND } from "../../actors/schedule/codec.ts";
import { recurrenceOf, type RecurrenceSpec } from "../../actors/schedule/recurrence/recurrence.ts";
import type { Config } from "../../config/schema.ts";
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";
import { openConfiguredStore } from "../store_retry.ts";
import { error, type Findings, ok } from "./finding.ts";

/** The fields of jobs that it knows (actors/job/stored/). */
const KNOWN = { head: "swclmbfrhpkveaxn", body: "nqprytszogkcxfedwlavi", retry: "abfmjxon" };
const IDS_SHOWN = 5;
const FIRES_COMPARED = 20;

/** For each kind of actor: which ones stand in the way, and why. */
const OBSTACLES: readonly (readonly [string, (snapshot: Snapshot) => boolean, string])[] = [
  [JOB_KIND, isNewJob, "can't read these jobs; delete them, or wait for their retention"],
  [FLOW_KIND, isNewFlow, "can't run these flows; let them end, or cancel them"],
  [
    SCHEDULE_KIND,
    isNewSchedule,
    'would run these schedules differently; replace them, with "reading": 1',
  ],
  [
    QUEUE_KIND,
    ({ head }) => "keys" in JSON.parse(head),
    "ignores the limits of single keys in these queues",
  ],
  [
    SETTINGS_KIND,
    (snapshot) => decodeSettings(snapshot).rules.length > 0,
    "ignores alert rules that were set through the API; move them to cluster.json",
  ],
  [
    API_KEY_KIND,
    (snapshot) => decodeApiKey(snapshot).revokedAtMs === null,
    "ignores these API keys, and is open to all without security.keys; replace them there",
  ],
];

/** Reads the whole store, which must exist. */
export async function* checkRollback(config: Config): Findings {
  const store = await openConfiguredStore({ config, log: () => {} }, undefined);
  try {
    for (const [kind, isNew, advice] of OBSTACLES) {
      const shown: string[] = [];
      let [all, found] = [0, 0];
      for await (const snapshot of everyActor(store, kind)) {
        all++;
        if (isNew(snapshot) && ++found <= IDS_SHOWN) shown.push(snapshot.id);
      }
      if (found > 0) yield error("rollback", `0.1.0 ${advice} (${found}): ${shown.join(", ")}`);
      else yield ok("rollback", `no ${kind} of ${all} is in the way`);
    }
  } finally {
    await store.close();
  }
}

async function* everyActor(store: Store, kind: string): AsyncGenerator<Snapshot> {
  const query = { kind, labels: [], order: "newest", limit: FIND_LIMIT_MAX } as const;
  for (
    let page = await store.find(query);;
    page = await store.find({ ...query, cursor: page.cursor })
  ) {
    yield* page.snapshots;
    if (page.cursor === null) return;
  }
}

function hasOthers(fields: object, known: string): boolean {
  return Object.keys(fields).some((key) => !known.includes(key));
}

function isNewBody(body: string): boolean {
  const [, , options] = JSON.parse(body);
  return hasOthers(options, KNOWN.body) || hasOthers(options.y ?? {}, KNOWN.retry);
}

function isNewJob(snapshot: Snapshot): boolean {
  const head: { h?: number; e?: unknown[]; a?: unknown[][][] } = JSON.parse(snapshot.head);
  const errors = [head.e, ...(head.a ?? []).map((attempt) => attempt[5])];
  return hasOthers(head, KNOWN.head) || (head.h ?? 0) > 1 || isNewBody(snapshot.body) ||
    errors.some((parts = []) => parts.length > 3);
}

function isNewFlow(snapshot: Snapshot): boolean {
  const { endedAtMs, spec: { nodes, callback } } = decodeFlow(snapshot);
  const jobs = [callback, ...nodes.map(({ job }) => job)];
  return endedAtMs === null && jobs.some((job) => job !== null && isNewBody(job.text));
}

function isNewSchedule(snapshot: Snapshot): boolean {
  const { state, spec, createdAtMs } = decodeSchedule(snapshot);
  if (state === "deleted") return false;
  const { daily, flow, exclude, succeedByMinute, pauseAfterFailures, job } = spec;
  const features = [daily, flow, exclude.move, succeedByMinute, pauseAfterFailures, job.expiry];
  if (features.some((one) => one !== undefined)) return true;
  if (exclude.dates.some((date) => date.includes("T"))) return true;
  const nowMs = Date.now();
  const fires = (of: RecurrenceSpec): string => {
    const times = recurrenceOf(of, { anchorMs: createdAtMs, excluded: () => false });
    let atMs = nowMs;
    return Array.from({ length: FIRES_COMPARED }, () => atMs = times.after(atMs)?.atMs ?? atMs)
      .join();
  };
  // A node of 0.1.0 that replaced the schedule has stored `auto` as it came.
  if (Object.values(JSON.parse(snapshot.body).dst).includes("auto")) return true;
  const { reading: _, ...asBefore } = spec;
  try {
    return fires(spec) !== fires(asBefore);
  } catch {
    return true;
  }
}
