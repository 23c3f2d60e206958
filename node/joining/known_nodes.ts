/**
 * Known nodes: every process on the store, and the nodes that gossip still remembers, as operators and alerts see them.
 * @module
 */
import type { ObservedMember } from "../../actors/alert/monitor/node_monitor.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import type { MemberView } from "../../runtime/membership/swim_events.ts";
import { causeOf, explain, titleOf } from "../../runtime/roster/explanation.ts";
import type { Participation } from "../../runtime/roster/participation_driver.ts";
import type { ListedNode } from "../../runtime/roster/session_notes.ts";
import type { NodeView } from "../../services/jobs/service.ts";

export interface KnownNode extends Pick<NodeView, "state" | "excluded"> {
  readonly name: string;
  readonly boot: InstanceId;
  /** What its session and gossip say; at least one does. */
  readonly listed?: ListedNode;
  readonly member: MemberView | undefined;
}

/** This node first. */
export function knownNodes(
  { view, exclusion: own, isOut }: Participation,
  gossip: readonly MemberView[] = [],
): KnownNode[] {
  const living = [view.own, ...view.others].map((listed, at): KnownNode => {
    const { node: name, boot, notes } = listed;
    const member = gossip.find((one) => one.boot === boot);
    const known = { name, boot, listed, member };
    const exclusion = (at === 0 ? own : view.exclusionOf(boot)) ??
      (listed.isStandby ? { reason: "joining", by: [] } as const : undefined);
    if (exclusion !== undefined) {
      const message = `node ${titleOf(listed)} takes no part: ${explain(listed, exclusion)}`;
      const excluded = { reason: exclusion.reason, message };
      return { ...known, state: "left", excluded };
    }
    if (member === undefined || isOut) {
      return { ...known, state: notes?.isDraining ? "draining" : "alive" };
    }
    return { ...known, state: member.state === "dead" ? "suspect" : member.state };
  });
  const gone = gossip.filter(({ boot }) => !living.some((one) => one.boot === boot));
  return [...living, ...gone.map((member) => ({ ...member, member }))];
}

/** A node that takes no part watches nobody. */
export function watchedNodes(
  participation: Participation,
  gossip: readonly MemberView[] | undefined,
): ObservedMember[] {
  if (!participation.isMember) return [];
  return knownNodes(participation, gossip).map(({ name, boot, state, excluded, listed }) => {
    if (!excluded || !listed) return { name, boot, state };
    if (excluded.reason === "joining") return { name, boot, state: "suspect" };
    const isStray = listed.notes?.admittedMs === undefined || excluded.reason === "replaced";
    const subject = isStray ? titleOf(listed) : name;
    const exclusion = participation.view.exclusionOf(boot);
    const hasCause = exclusion !== undefined && causeOf(listed, exclusion) !== undefined;
    return { name, boot, state, excluded: { subject, message: excluded.message, hasCause } };
  });
}
