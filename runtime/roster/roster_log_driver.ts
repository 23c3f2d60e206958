/**
 * RosterLog: logs each change of who takes no part and why, and of this node's clock, once.
 * @module
 */
import type { InstanceId } from "../ids.ts";
import type { CheckedClock } from "./checked_clock.ts";
import { causeOf, explain, skewText, titleOf } from "./explanation.ts";
import { type Exclusion, keepsOut } from "./roster.ts";
import type { RosterView } from "./roster_view_driver.ts";
import type { ListedNode } from "./session_notes.ts";

export interface RosterLogOptions {
  readonly checkedClock: CheckedClock;
  readonly log: (
    level: "info" | "warn",
    message: string,
    fields: Readonly<Record<string, unknown>>,
  ) => void;
}

/** What was logged of an exclusion. Its cause may be found a moment later, and is then logged too. */
interface Told {
  readonly reason: Exclusion["reason"];
  readonly hasCause: boolean;
}

export class RosterLog {
  readonly #options: RosterLogOptions;
  #own: Told | undefined;
  #excluded: ReadonlyMap<InstanceId, Told> = new Map();
  #wasClockWrong = false;

  constructor(options: RosterLogOptions) {
    this.#options = options;
  }

  /** `cost`: a sentence on the work that is lost if the exclusion keeps this node out. */
  own(own: ListedNode, exclusion: Exclusion | undefined, cost: () => string | undefined): void {
    const { log } = this.#options;
    const reason = exclusion?.reason;
    const hasCause = exclusion !== undefined && causeOf(own, exclusion) !== undefined;
    if (reason === this.#own?.reason && (this.#own?.hasCause || !hasCause)) return;
    this.#own = reason && { reason, hasCause };
    if (exclusion === undefined) return log("info", "node takes part", { event: "node.admitted" });
    const lost = keepsOut(exclusion) ? cost() : undefined;
    const message = `node takes no part: ${explain(own, exclusion)}${lost ? `. ${lost}` : ""}`;
    log("warn", message, { event: "node.excluded", reason });
  }

  others(view: RosterView): void {
    const before = this.#excluded;
    const excluded = view.others.filter(({ boot }) => view.exclusionOf(boot));
    const told = this.#excluded = new Map<InstanceId, Told>();
    for (const one of excluded) {
      const { node, boot } = one;
      const exclusion = view.exclusionOf(boot)!;
      const was = before.get(boot);
      const hasCause = was?.hasCause || causeOf(one, exclusion) !== undefined;
      told.set(boot, { reason: exclusion.reason, hasCause });
      if (was?.hasCause === hasCause) continue;
      const message = `node ${titleOf(one)} takes no part: ${explain(one, exclusion)}`;
      const fields = { event: "member.excluded", node, boot, reason: exclusion.reason };
      this.#options.log("warn", message, fields);
    }
  }

  /** No warning: mostly that process was killed a moment ago. */
  tookId(holder: ListedNode, { notes }: ListedNode): void {
    const alone = notes?.whyAlone ? `; it joins no cluster, because ${notes.whyAlone}` : "";
    const message = `this node replaces ${titleOf(holder)}, whose session was still open${alone}`;
    this.#options.log("info", message, { event: "node.replacing", boot: holder.boot });
  }

  clock(): void {
    const { checkedClock: { isWrong, skewMs }, log } = this.#options;
    if (isWrong === this.#wasClockWrong) return;
    this.#wasClockWrong = isWrong;
    const fields = { event: "clock.skew", skewMs: Math.round(skewMs) };
    if (!isWrong) return log("info", "this node's clock agrees with the store's again", fields);
    log("warn", `check this node: ${skewText(skewMs)}; synchronize both with NTP`, fields);
  }
}
