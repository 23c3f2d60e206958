/**
 * SandboxCensus: tells the node how many sandboxes of each profile are up, whenever that changes.
 * @module
 */
import type { HostEvent } from "../pool/protocol.ts";
import type { SandboxGroup } from "./sandbox_group.ts";

type Count = HostEvent & { readonly kind: "sandboxes" };

/** One per host. */
export class SandboxCensus {
  readonly #told = new WeakMap<SandboxGroup, Count>();

  /** The counts that differ from the last ones. A group's first count comes when a sandbox is up, or none can start. */
  changes(groups: Iterable<SandboxGroup>): Count[] {
    const changed: Count[] = [];
    for (const group of groups) {
      // The node forgets the counts of a profile that it unloads, and may load it again.
      if (group.replaced) {
        this.#told.delete(group);
        continue;
      }
      const { ready, cannotStart: failing } = group;
      const told = this.#told.get(group) ?? { ready: 0, failing: false };
      if (told.ready === ready && told.failing === failing) continue;
      const count: Count = { kind: "sandboxes", profile: group.profile.id, ready, failing };
      this.#told.set(group, count);
      changed.push(count);
    }
    return changed;
  }
}
