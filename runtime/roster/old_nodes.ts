/**
 * OldNodes: recognises the nodes from before the previous release, beside which this version doesn't work.
 * @module
 */
import { type InstanceId, versionOfInstance } from "../ids.ts";
import type { Claimant } from "../store/port.ts";
import { isOlder, PREVIOUS_RELEASE } from "../version_order.ts";

/** The first releases have no version in their ids. Nor have the nodes of tests, whose ids have another form. */
const FIRST_IDS = /^[0-9a-f]{16}$/;

export function isTooOld(boot: InstanceId): boolean {
  const version = versionOfInstance(boot);
  return version === null ? FIRST_IDS.test(boot) : isOlder(version, PREVIOUS_RELEASE);
}

/** What to do about such a node beside newer members. */
export function oldNodeText(boot: InstanceId): string {
  return `its version, ${versionOf(boot)}, can't work beside the members: stop it, and start it ` +
    `again with ${PREVIOUS_RELEASE} or later (docs/upgrades.md)`;
}

/** What to do if the members are such nodes. */
export function oldMembersText(members: readonly Claimant[]): string {
  const names = members.map(({ node, boot }) => `${node} (${versionOf(boot)})`).sort().join(", ");
  return `the store is used by ${names}, and this version works only beside ${PREVIOUS_RELEASE} ` +
    `or later: upgrade all nodes to ${PREVIOUS_RELEASE} first, or stop them all before you start ` +
    "this one (docs/upgrades.md)";
}

function versionOf(boot: InstanceId): string {
  return versionOfInstance(boot) ?? "0.2.0 or 0.1.0";
}
