/**
 * RuleWarnings: the parts of a rule that can have no effect. Such rules are accepted, because nodes have run with them.
 * @module
 */
import type { AlertKind, LabelName } from "../../actors/alert/event.ts";

type Matchable = LabelName | "tag";

const OF_SCHEDULE: readonly Matchable[] = ["queue", "name", "tag", "schedule"];
const OF_JOB: readonly Matchable[] = [...OF_SCHEDULE, "node"];
const OF_BROKER: readonly Matchable[] = ["connection", "node"];

/** What the events of each kind can have. */
const MATCHABLE: Readonly<Record<AlertKind, readonly Matchable[]>> = {
  "job.failed": OF_JOB,
  "sla.start": OF_JOB,
  "sla.finish": OF_JOB,
  "sla.cancel": OF_JOB,
  "schedule.missed": OF_JOB,
  "schedule.paused": OF_SCHEDULE,
  "schedule.failing": OF_SCHEDULE,
  "schedule.blocked": OF_SCHEDULE,
  "schedule.undeclared": OF_SCHEDULE,
  "queue.backlog": ["queue"],
  "failure-rate": ["queue"],
  "node.lost": ["node"],
  "shard.quarantined": ["node"],
  "webhook.paused": ["webhook"],
  "store.down": ["node"],
  "connection.down": OF_BROKER,
  "source.backlog": OF_BROKER,
};

interface RuleParts {
  readonly on: readonly AlertKind[];
  readonly match: { readonly [Name in Matchable]?: readonly string[] };
  readonly threshold: {
    readonly count: number;
    readonly depth: number | null;
    readonly ageMs: number | null;
  };
}

/** Each warning begins with the path of its field in the rule. */
export function ruleWarnings(
  { on, match, threshold }: RuleParts,
): string[] {
  const warnings = (Object.keys(match) as Matchable[]).flatMap((label) => {
    const silent = on.filter((kind) => !MATCHABLE[kind].includes(label));
    return silent.length === 0 ? [] : [
      `match.${label}: events of ${silent.join(", ")} have no ${label}, so this rule never ` +
      `reports them. Remove match.${label}, or give these events a rule of their own`,
    ];
  });
  if (on.includes("source.backlog") && threshold.depth === null) {
    warnings.push(
      "threshold.depth: source.backlog goes only by depth, so this rule never reports it. Set " +
        "threshold.depth",
    );
  }
  if (threshold.ageMs !== null && !on.includes("queue.backlog")) {
    warnings.push(
      "threshold.age: it applies only to queue.backlog, which this rule lacks. Remove it, or add " +
        "queue.backlog to on",
    );
  }
  if (on.includes("store.down") && threshold.count > 1) {
    warnings.push(
      "threshold.count: events can't be counted while the store is down, so this rule reports " +
        "store.down only after the outage. Give store.down a rule without threshold.count",
    );
  }
  return warnings;
}
