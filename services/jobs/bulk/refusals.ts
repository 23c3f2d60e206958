/**
 * Refusals: the jobs that a bulk request has not changed, grouped by the reason.
 * @module
 */
import { Fault } from "../../../runtime/fault.ts";
import { riskOf } from "../../../runtime/data_loss.ts";
import type { Unmet } from "../requests.ts";

export interface RefusalGroup {
  readonly reason: string;
  readonly count: number;
  /** The jobs have not refused, but didn't answer, so the same request may succeed later. */
  readonly unanswered: boolean;
  /** Only of a rerun: whether repeating the request is of no use. */
  readonly permanent?: boolean;
  /** All jobs of a permanent refusal, because somebody has to look at each. */
  readonly ids?: string[];
  /** The first of them, and the reason in its own case. */
  readonly example: { readonly id: string; readonly reason: string };
}

const WITHOUT_REPLY = {
  "missing": "the job was deleted in the meantime",
  "busy": "its node or the store was unavailable, and nothing was changed",
  "unknown": "no answer came in time, so the change may or may not have happened",
  "unreadable-record": "its stored record can't be read: orrery doctor says what to do",
} as const;
const NO_ROOM = "the store has no space left: orrery doctor says what fills it";

/** The outcome of a command that has met a `Fault` on its way (services.BK1). Throws any other error. */
export function unknownAfter(error: unknown): Unmet {
  if (!(error instanceof Fault)) throw error;
  if (error.code !== "full") return { kind: "unknown" };
  const risk = riskOf(error);
  return { kind: "busy", isFull: true, ...risk && { risk } };
}

export class Refusals {
  readonly #groups = new Map<string, RefusalGroup>();

  constructor(private readonly isOfRerun = false) {}

  add(id: string, unmet: Unmet): void {
    const own = unmet.kind === "refused"
      ? unmet.why
      : unmet.kind === "busy" && unmet.isFull
      ? unmet.risk ?? NO_ROOM
      : WITHOUT_REPLY[unmet.kind];
    const reason = unmet.kind === "refused" && unmet.general || own;
    const unanswered = unmet.kind === "busy" || unmet.kind === "unknown";
    const group: RefusalGroup = this.#groups.get(reason) ??
      { reason, count: 0, unanswered, example: { id, reason: own } };
    const permanent = unmet.kind === "refused"
      ? !unmet.isTemporary && !unmet.isTooEarly
      : unmet.kind === "unreadable-record";
    this.#groups.set(reason, {
      ...group,
      count: group.count + 1,
      ...(this.isOfRerun && { permanent, ...(permanent && { ids: [...group.ids ?? [], id] }) }),
    });
  }

  /** The largest first. */
  groups(): RefusalGroup[] {
    return [...this.#groups.values()].sort((one, other) => other.count - one.count);
  }
}
