import assert from "node:assert/strict";
import { CALENDAR_LATER, CALENDAR_PUT } from "./steps/calendars.ts";
import type { JobView } from "../support/client.ts";
import type { ClusterRig, RigNode } from "../support/cluster_rig.ts";
import { openEvents, readEvents, type ServerEvent } from "../support/event_source.ts";
import { eventually } from "../support/eventually.ts";
import { clusterSuite } from "../support/suite.ts";

const NAMES = ["a", "b", "c"];

function states(events: readonly ServerEvent[]): string[] {
  return events.filter(({ event }) => event === "job").map(({ data }) => String(data.state));
}

/** One event's kind, or its job's state and version. */
function told(events: readonly ServerEvent[]): string[] {
  return events.map(({ event, data }) => event === "job" ? `${data.state}:${data.version}` : event);
}

/**
 * The states that a job went through, by its versions. Events of several nodes wait for each other only for a moment
 * (services/events/event_reorder_buffer.ts), which may be too short on a busy machine.
 */
function wayOf(events: readonly ServerEvent[], id: string): string[] {
  const own = events.filter(({ data }) => data.jobId === id);
  return states(
    own.toSorted((one, other) => Number(one.data.version) - Number(other.data.version)),
  );
}

const isOver = (events: readonly ServerEvent[]) => states(events).includes("completed");

function assertGrowing(events: readonly ServerEvent[]): void {
  const versions = events.filter(({ event }) => event === "job").map(({ id }) => Number(id));
  assert.deepEqual(versions, [...new Set(versions)].sort((one, other) => one - other));
}

/** A job that `owner` owns, submitted through `by`. */
async function jobOwnedBy(
  rig: ClusterRig,
  { owner, by, job }: { readonly owner: RigNode; readonly by: RigNode; readonly job: object },
): Promise<JobView> {
  await rig.untilBalanced();
  const [id] = await rig.idsOf(owner, { prefix: crypto.randomUUID(), count: 1 });
  return await by.client.submit({ ...job, id });
}

function urlOf(node: RigNode, id: string): string {
  return `${node.process.url}/job/${id}/events`;
}

function follow(
  node: RigNode,
  { id, ...options }: {
    readonly id: string;
    readonly enough: (events: readonly ServerEvent[]) => boolean;
    readonly lastEventId?: string;
  },
): Promise<ServerEvent[]> {
  return readEvents(urlOf(node, id), options);
}

clusterSuite("events on three nodes", { names: NAMES, inline: ["ledger"] }, {
  "GET /events on one node tells the changes of all": async (rig) => {
    const c = rig.nodes[2] as RigNode;
    const jobs = 60;
    const done = (events: readonly ServerEvent[]) =>
      states(events).filter((state) => state === "completed").length === jobs;
    const url = `${c.process.url}/events`;
    const { first: hello, all: following } = await openEvents(url, { enough: done });
    assert.equal(hello?.event, "hello");
    const ids = new Set<string>();
    for (let at = 0; at < jobs; at++) {
      const by = rig.nodes[at % NAMES.length] as RigNode;
      ids.add((await by.client.submit({ name: "echo", payload: at })).id);
    }
    const events = await following;
    for (const id of ids) {
      assert.deepEqual(wayOf(events, id), ["pending", "running", "completed"], id);
    }
    assert.ok(events.every(({ event }) => event !== "reset"));
    const again = await readEvents(url, { lastEventId: hello?.id ?? "", enough: done });
    assert.deepEqual(again.map(({ id }) => id), events.slice(1).map(({ id }) => id));
  },

  ...CALENDAR_PUT,

  "a job's events go on without a gap when it moves, and are resumed on another node": async (
    rig,
  ) => {
    const [a, b, c] = rig.nodes as [RigNode, RigNode, RigNode];
    const job = { name: "sleep", payload: { ms: 200 }, delay: "1h" };
    const { id } = await jobOwnedBy(rig, { owner: a, by: b, job });
    const { all: following } = await openEvents(urlOf(c, id), { enough: isOver });
    const { code } = await a.process.end("SIGTERM");
    assert.equal(code, 0);
    await rig.untilAgreed([b, c]);
    assert.equal((await b.client.send(`/job/${id}/run`)).status, 200);
    const events = await following;
    console.log(`on c, while a was drained: ${told(events).join(" ")}`);
    assert.deepEqual(told(events), ["scheduled:1", "pending:2", "running:3", "completed:4"]);
    const owner = (await c.client.job(id)).attempts[0]?.node;
    const other = owner === "b" ? c : b;
    const resumed = await follow(other, { id, enough: isOver, lastEventId: "2" });
    assert.deepEqual(told(resumed), ["running:3", "completed:4"]);
    await rig.restart(a);
    await rig.untilAgreed();
  },

  "a job's events are told on every node, also when its owner is killed meanwhile": async (rig) => {
    const [a, b, c] = rig.nodes as [RigNode, RigNode, RigNode];
    const job = { name: "ledger", payload: { until: "killed" } };
    const { id } = await jobOwnedBy(rig, { owner: a, by: b, job });
    const { all: following } = await openEvents(urlOf(c, id), { enough: isOver });
    await follow(c, { id, enough: (events) => states(events).includes("running") });
    await a.process.end("SIGKILL");
    await rig.workspace.open("killed");
    const events = await following;
    console.log(`on c, while a was killed: ${told(events).join(" ")}`);
    assertGrowing(events);
    assert.equal(states(events).at(-1), "completed");
    const finished = await c.client.job(id);
    assert.deepEqual(finished.attempts.map(({ outcome }) => outcome), ["lost", "ok"]);
    await rig.restart(a);
    await rig.untilAgreed();
  },

  "GET /events tells of a node that joins from its first event on, and resets when one dies":
    async (rig) => {
      const [a, b, c] = rig.nodes as [RigNode, RigNode, RigNode];
      const url = `${a.process.url}/events`;
      const joined = "taken-in-by-d";
      const { all: coming } = await openEvents(url, {
        enough: (events) => wayOf(events, joined).includes("completed"),
      });
      const d = await rig.add("d");
      await eventually(async () => {
        const { status } = await d.client.post({ name: "echo", id: joined });
        return status === 202 || status === 409 || undefined; // 409: after a 504.
      }, { what: "a job accepted by d" });
      const first = await coming;
      assert.deepEqual(wayOf(first, joined), ["pending", "running", "completed"]);
      assert.ok(!told(first).includes("reset"), "a node that comes is no gap");
      await rig.untilAgreed();
      await b.process.end("SIGKILL");
      rig.forget(b);
      await rig.untilAgreed();
      const { id } = await c.client.submit({ name: "echo" });
      const second = await readEvents(url, {
        lastEventId: first.at(-1)?.id ?? "",
        enough: (events) =>
          wayOf(events, id).includes("completed") && told(events).includes("reset"),
      });
      assert.deepEqual(wayOf(second, id), ["pending", "running", "completed"]);
      assert.ok(told(second).includes("reset"), "a node that dies is a gap");
    },

  ...CALENDAR_LATER,
});
