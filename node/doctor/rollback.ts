/**
 * Rollback: finds the features in a store that an earlier version would refuse, misread or ignore.
 * @module
 */
import { SETTINGS_KIND } from "../../actors/alert/settings/behaviour.ts";
import { API_KEY_ID_SUFFIX, API_KEY_KIND } from "../../actors/api_key/behaviour.ts";
import { INTRODUCED, STORED_KINDS } from "../../actors/features.ts";
import { decodeFlow, FLOW_KIND, readFlowJob } from "../../actors/flow/codec.ts";
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import { decodeBody } from "../../actors/job/stored/body.ts";
import { decodeTimedPause, TIMED_PAUSE_KIND } from "../../actors/timed_pause/behaviour.ts";
import { decodeQueue, QUEUE_KIND } from "../../actors/queue/behaviour.ts";
import { decodeSchedule, SCHEDULE_KIND } from "../../actors/schedule/codec.ts";
import type { Config } from "../../config/schema.ts";
import { isOlder } from "../../runtime/version_order.ts";
import {
  ALL_FEATURES,
  type Feature,
  FEATURES,
  scheduleUses,
} from "../../services/versions/features.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { Store } from "../../runtime/store/port.ts";
import { faultOf } from "../../runtime/unreadable.ts";
import { everyActor } from "./every_actor.ts";
import { error, type Finding, type Findings, ok } from "../../runtime/finding.ts";

/** The versions that one can go back to, the previous one first. */
export const EARLIER_VERSIONS = [
  "0.9.0",
  "0.8.0",
  "0.7.0",
  "0.6.0",
  "0.5.0",
  "0.4.0",
  "0.3.0",
  "0.2.0",
  "0.1.0",
] as const;

const IDS_SHOWN = 5;

/** What to do about actors that are in the way, by kind. */
const ADVICE: Readonly<Record<string, string>> = {
  [JOB_KIND]: "delete these jobs, or wait for their retention",
  [FLOW_KIND]:
    "let these flows end, or cancel them; of an upfront flow, delete the jobs and wait 10 minutes",
  [SCHEDULE_KIND]: "replace or delete these schedules",
  [QUEUE_KIND]: "remove that setting from these queues, or end the pauses that orrery pauses lists",
  [TIMED_PAUSE_KIND]: "end the pauses that orrery pauses lists with an end",
  [SETTINGS_KIND]: "change or delete those alert rules and channels",
  ...Object.fromEntries(
    INTRODUCED.flatMap(({ kinds, rollbackAdvice }) => kinds.map((kind) => [kind, rollbackAdvice])),
  ),
};

/** The records of one kind that need the same advice. */
interface Obstacles {
  readonly titles: Set<string>;
  count: number;
  readonly shown: string[];
}

/** Names the keys and groups of the configuration that have a scope which `version` doesn't know. */
export function* checkScopesForRollback(
  { keys, oidc }: Config["security"],
  version: string,
): Iterable<Finding> {
  const { since, title } = FEATURES.observe;
  const holders = [
    ...keys.map(({ name, scopes }) => ({ what: `the key ${name}`, scopes })),
    ...Object.entries(oidc?.groups ?? {})
      .map(([name, { scopes }]) => ({ what: `the group ${name}`, scopes })),
  ].filter(({ scopes }) => scopes.includes("observe")).map(({ what }) => what);
  if (holders.length === 0 || !isOlder(version, since)) return;
  const problem = `${version} does not start with ${title} in its configuration`;
  yield error("rollback", `${problem}; remove these: ${holders.join(", ")}`);
}

/** Reads the whole store, which must exist. */
export async function* checkRollback(store: Store, version: string): Findings {
  const features = ALL_FEATURES.filter(({ since }) => isOlder(version, since));
  const kinds = features.flatMap(({ stored = {} }) => Object.keys(stored));
  for (const kind of new Set([JOB_KIND, FLOW_KIND, SCHEDULE_KIND, QUEUE_KIND, ...kinds])) {
    const usual = ADVICE[kind] ?? `replace or delete each ${kind}`;
    const byAdvice = new Map<string, Obstacles>();
    let all = 0;
    for await (const snapshot of everyActor(store, kind)) {
      all++;
      // What can't be read is named by another check.
      const used = faultOf(STORED_KINDS, snapshot) === null ? featuresIn(snapshot, features) : [];
      const adviceOf = ({ passing, advice }: Feature) => passing?.advice ?? advice ?? usual;
      for (const [advice, some] of Map.groupBy(used, adviceOf)) {
        const found = byAdvice.get(advice) ?? { titles: new Set(), count: 0, shown: [] };
        byAdvice.set(advice, found);
        for (const { title } of some) found.titles.add(title);
        if (++found.count <= IDS_SHOWN) found.shown.push(nameOf(snapshot));
      }
    }
    for (const [advice, { titles, count, shown }] of byAdvice) {
      const problem = `${version} does not support ${[...titles].join(", nor ")}`;
      yield error("rollback", `${problem}; ${advice} (${count}): ${shown.join(", ")}`);
    }
    if (byAdvice.size > 0) continue;
    yield ok("rollback", `no stored ${kind} (${all} checked) prevents a rollback to ${version}`);
  }
}

/** What commands call it. */
function nameOf({ kind, id }: Snapshot): string {
  return kind === API_KEY_KIND ? id.slice(0, -API_KEY_ID_SUFFIX.length) : id;
}

function featuresIn(snapshot: Snapshot, features: readonly Feature[]): Feature[] {
  const uses = testOf(snapshot);
  if (uses === null) return [];
  const job = snapshot.kind === JOB_KIND ? decodeJob(snapshot) : undefined;
  return features.filter((feature) =>
    feature.passing
      ? job !== undefined && feature.passing.job(job)
      : uses(feature) || feature.stored?.[snapshot.kind]?.(snapshot)
  );
}

/** Applies the tests of a feature that requests get, too. Null: the actor has ended and is not in the way. */
function testOf(snapshot: Snapshot): ((feature: Feature) => boolean) | null {
  const { kind, body, createdAtMs } = snapshot;
  switch (kind) {
    case JOB_KIND: {
      const spec = decodeBody(body, createdAtMs);
      return ({ job }) => job?.(spec) === true;
    }
    case FLOW_KIND: {
      const { endedAtMs, spec: { nodes, callback, jobIds } } = decodeFlow(snapshot);
      if (endedAtMs !== null && jobIds === undefined) return null;
      const specs = [callback, ...nodes.map(({ job }) => job)]
        .flatMap((job) =>
          job === null ? [] : readFlowJob(job, { createdAtMs, nowMs: createdAtMs })
        );
      return ({ job }) => specs.some((spec) => job?.(spec));
    }
    case SCHEDULE_KIND: {
      const { state, spec } = decodeSchedule(snapshot);
      return state === "deleted" ? null : (feature) => scheduleUses(feature, spec, Date.now());
    }
    case QUEUE_KIND: {
      const settings = decodeQueue(snapshot);
      return ({ queue }) => queue?.(settings) === true;
    }
    case TIMED_PAUSE_KIND:
      return decodeTimedPause(snapshot).untilMs <= Date.now() ? null : () => false;
    default:
      return () => false;
  }
}
