/**
 * Blame: whether a worker's failures are its own fault, or that of a handler or a tenant.
 *
 * Intuition: a worker is compared with the others on the same kinds of jobs. Failures that can't be compared count only
 * against a worker that fails nearly everything, and not if a few tenants explain them.
 * @module
 */

/** A failing worker has failed so often, and in such a share: this multiple of the others', or so much above it. */
const FAILING = { failedMin: 5, factor: 3, shareMin: 0.1, lead: 0.4 } as const;
/** This share of failures is nearly everything. */
const NEARLY_ALL = 0.9;
/** So many tenants are not down at once by chance. */
const TENANTS_MIN = 5;

/** The attempts of one handler: those of a tenant that has failed lately, or with the key null, all others. */
export interface KindCounts {
  readonly name: string;
  readonly key: string | null;
  readonly attempts: number;
  readonly failed: number;
}

type Counts = Pick<KindCounts, "attempts" | "failed">;

/** Returns the test for one worker's attempts; `all` are those of all workers, including it. */
export function blameAmong(all: readonly KindCounts[]): (own: readonly KindCounts[]) => boolean {
  const everyones = byKind(all);
  const whole = totalOf(all);
  return (parts) => {
    const kinds = byKind(parts);
    const own = totalOf(parts);
    const tenants = new Set(parts.flatMap(({ key, failed }) => failed > 0 ? key ?? [] : []));
    const failsAll = own.failed >= NEARLY_ALL * own.attempts;
    const judged = { attempts: 0, failed: 0, expected: 0 };
    for (const [id, kind] of kinds) {
      const alike = shareOfOthers(everyones.get(id) ?? kind, kind);
      const counts = failsAll && (kind.key === null || tenants.size >= TENANTS_MIN);
      if (alike === undefined && !counts) continue;
      judged.attempts += kind.attempts;
      judged.failed += kind.failed;
      judged.expected += kind.attempts * (alike ?? shareOfOthers(whole, own) ?? 0);
    }
    const { failedMin, factor, shareMin, lead } = FAILING;
    const others = judged.expected / judged.attempts;
    const share = Math.min(others + lead, Math.max(shareMin, factor * others));
    return judged.failed >= failedMin && judged.failed / judged.attempts >= share;
  };
}

/** Undefined: the others have had no attempt. */
function shareOfOthers(all: Counts, own: Counts): number | undefined {
  const attempts = all.attempts - own.attempts;
  return attempts > 0 ? (all.failed - own.failed) / attempts : undefined;
}

function totalOf(parts: readonly Counts[]): Counts {
  return parts.reduce(
    (sum, one) => ({ attempts: sum.attempts + one.attempts, failed: sum.failed + one.failed }),
    { attempts: 0, failed: 0 },
  );
}

/** Adds up the counts of each handler and tenant. */
export function byKind(parts: readonly KindCounts[]): Map<string, KindCounts> {
  const kinds = new Map<string, KindCounts>();
  for (const { name, key, attempts, failed } of parts) {
    // Names have no spaces.
    const id = `${name} ${key ?? ""}`;
    const sum = kinds.get(id) ?? { name, key, attempts: 0, failed: 0 };
    kinds.set(id, { name, key, attempts: sum.attempts + attempts, failed: sum.failed + failed });
  }
  return kinds;
}
