/** A calendar applies on every node, whichever it was sent to. */
import assert from "node:assert/strict";
import type { RigNode } from "../../support/cluster_rig.ts";
import { eventually } from "../../support/eventually.ts";
import type { ClusterSteps } from "../../support/suite.ts";

const LATEST = ["2090-01-06", "2090-01-07"];

/** The dates of January 2090 that a daily schedule excludes on a node; null: it does not have the calendar. */
async function leftOut({ client }: RigNode): Promise<readonly string[] | null> {
  type Next = { readonly next: readonly { readonly local: string; readonly note?: string }[] };
  const { status, body } = await client.send<Next>("/schedule/preview?count=31", {
    json: { cron: "@daily", startAt: "2090-01-01T00:00:00Z", exclude: { calendars: ["de"] } },
  });
  if (status === 400) return null;
  return body.next.filter(({ note }) => note === "excluded").map(({ local }) => local.slice(0, 10));
}

/** While its shard moves from node to node, the calendar's actor accepts no messages. */
async function send(node: RigNode, method: string, json?: unknown): Promise<void> {
  await eventually(async () => {
    const { status } = await node.client.send("/calendar/de", { method, json });
    assert.ok(status === 200 || status >= 500, `${method}: ${status}`);
    return status === 200 || undefined;
  }, { what: `${method} on ${node.name}` });
}

async function heeded(node: RigNode, dates: readonly string[] | null): Promise<void> {
  await eventually(async () => {
    return JSON.stringify(await leftOut(node)) === JSON.stringify(dates) || undefined;
  }, { what: `${node.name} to leave out ${dates}` });
}

/** Creates the calendar, which stays. */
export const CALENDAR_PUT: ClusterSteps = {
  async "a calendar that is put on one node is heeded by all"({ nodes }) {
    const [a, b] = nodes as [RigNode, RigNode];
    assert.deepEqual([await leftOut(a), await leftOut(b)], [null, null]);
    await send(a, "PUT", { dates: ["2090-01-01"] });
    await heeded(b, ["2090-01-01"]);
    await send(b, "PUT", { dates: LATEST });
    await heeded(a, LATEST);
  },
};

/** The last of `nodes` joined after {@link CALENDAR_PUT}. */
export const CALENDAR_LATER: ClusterSteps = {
  async "a calendar is heeded by nodes that came later, and deleted for all"({ nodes }) {
    const later = nodes.at(-1) as RigNode;
    assert.deepEqual(await leftOut(later), LATEST);
    await send(later, "DELETE");
    for (const node of nodes) await heeded(node, null);
  },
};
