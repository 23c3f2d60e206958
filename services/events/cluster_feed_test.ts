import assert from "node:assert/strict";
import { jobEventOf } from "../../actors/job/testing/samples.ts";
import { fakeNodes } from "../../runtime/cluster/testing/fake_nodes.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import {
  PEERS_REFRESH_MS,
  REMOTE_SUBSCRIBE_MS_MAX,
  REMOTE_UNSUBSCRIBE_DELAY_MS,
  REORDER_WAIT_MS,
  REPLAY_FROM_START_MS,
  SUBSCRIBER_LEASE_MS,
} from "../limits.ts";
import { jobChangeOf } from "./buffered_feed.ts";
import type { RemoteSubscription } from "../jobs/service.ts";
import { ClusterFeed } from "./cluster_feed_driver.ts";

/** Longest that anything takes between nodes that reach each other, ms. */
const SOON_MS = 100;
const ASK_MS = 5_000;

type Answer = (body: unknown, from: InstanceId) => unknown;

/** The feeds of a few nodes, a network that takes 1 ms, in virtual time. */
class Company {
  readonly clock = new VirtualClock();
  /** Nodes that others know of. */
  readonly known = new Set<string>();
  /** Nodes that nobody reaches, and that reach nobody. */
  readonly cut = new Set<string>();
  /** Asks made so far. */
  asks = 0;
  readonly asked = new Set<string>();
  /** Of all jobs. */
  owner: string | undefined;
  readonly #channels = new Map<string, Answer>();

  open(boot: string, { heldMax = 1_000, isOnlyNode = false } = {}): ClusterFeed {
    const { clock } = this;
    this.known.add(boot);
    return new ClusterFeed({
      clock,
      instance: boot as InstanceId,
      heldMax,
      ownerOf: () => this.owner as InstanceId,
      nodes: fakeNodes(boot, {
        isOnlyNode,
        others: () =>
          [...this.known].filter((one) => one !== boot)
            .map((one) => ({ boot: one as InstanceId })),
        ask: (to, channel, body) => this.#ask({ from: boot, to, channel, body }),
        serve: (channel, answer) => void this.#channels.set(`${boot} ${channel}`, answer),
      }),
    });
  }

  /** Lets time pass; timers that are late for nobody fire too. */
  pass(ms = SOON_MS): Promise<void> {
    return this.clock.pass(ms);
  }

  #ask(
    { from, to, channel, body }: { from: string; to: string; channel: string; body: unknown },
  ): Promise<unknown> {
    this.asks++;
    this.asked.add(to);
    const reached = () => !this.cut.has(from) && !this.cut.has(to);
    return new Promise((resolve, reject) => {
      const late = this.clock.after(ASK_MS, () => reject(new Error("no answer in time")));
      this.clock.after(1, async () => {
        if (!reached()) return;
        const answer = await this.#channels.get(`${to} ${channel}`)?.(body, from as InstanceId);
        this.clock.after(1, () => {
          if (!reached()) return;
          late.cancel();
          resolve(structuredClone(answer));
        });
      });
    });
  }
}

function publish(feed: ClusterFeed, jobId: string, version = 1): void {
  feed.publish(jobChangeOf(jobEventOf({ id: jobId, version })));
}

/** Listens; what is heard, in short. */
function listen(feed: ClusterFeed, jobId?: string) {
  const heard: string[] = [];
  const remoteSubscription = feed.attend(jobId);
  const wish = { missed: () => void heard.push("gap"), ...(jobId !== undefined && { jobId }) };
  const { stop } = feed.subscribe(wish, (one) => heard.push(`${one.jobId}:${one.version}`));
  const end = () => {
    stop();
    remoteSubscription.stop();
  };
  return { heard, attention: remoteSubscription, end };
}

/** What others held of the job, once attention is heard; undefined while it is not. */
function pastOf(
  remoteSubscription: RemoteSubscription,
): { readonly versions: number[] | undefined } {
  const found: { versions: number[] | undefined } = { versions: undefined };
  remoteSubscription.heard.then((past) => (found.versions = past.map(({ version }) => version)));
  return found;
}

Deno.test("a listener hears the events of all nodes, its own included", async () => {
  const company = new Company();
  const [a, b, c] = [company.open("a1"), company.open("b1"), company.open("c1")];
  const { heard, attention } = listen(c);
  const past = pastOf(attention);
  await company.pass();
  assert.deepEqual(past.versions, []);
  publish(a, "from-a");
  publish(b, "from-b");
  publish(c, "from-c");
  await company.pass();
  assert.deepEqual(heard.sort(), ["from-a:1", "from-b:1", "from-c:1"]);
});

Deno.test("nothing is asked, and no timer is set, while nobody listens (events.JF2)", async () => {
  const company = new Company();
  const [a, c] = [company.open("a1"), company.open("c1")];
  publish(a, "job-1");
  await company.pass(60_000);
  assert.deepEqual([company.asks, company.clock.timers], [0, 0]);
  const { end } = listen(c);
  await company.pass();
  assert.ok(company.asks > 0);
  end();
  await company.pass(REMOTE_UNSUBSCRIBE_DELAY_MS + 2 * SUBSCRIBER_LEASE_MS);
  const asked = company.asks;
  publish(a, "job-1", 2);
  await company.pass(60_000);
  assert.deepEqual([company.asks, company.clock.timers], [asked, 0]);
});

Deno.test("a listener to one job hears that job's events alone, and what others hold of it", async () => {
  const company = new Company();
  const [a, b, c] = [company.open("a1"), company.open("b1"), company.open("c1")];
  publish(b, "job-1", 1);
  publish(a, "job-1", 2);
  publish(a, "job-2", 1);
  const { heard, attention, end } = listen(c, "job-1");
  const past = pastOf(attention);
  await company.pass();
  assert.deepEqual(past.versions?.sort(), [1, 2]);
  publish(a, "job-2", 2);
  publish(a, "job-1", 3);
  await company.pass();
  publish(b, "job-1", 4);
  await company.pass();
  assert.deepEqual(heard, ["job-1:3", "job-1:4"]);
  const second = pastOf(listen(c, "job-1").attention);
  await company.pass();
  assert.deepEqual(second.versions?.sort(), [1, 2, 3, 4], "the next one is told too");
  end();
});

Deno.test("a job's events that two nodes made are heard in order", async () => {
  const company = new Company();
  const [a, b, c] = [company.open("a1"), company.open("b1"), company.open("c1")];
  const { heard } = listen(c);
  await company.pass();
  publish(b, "job-1", 2);
  await company.pass(REORDER_WAIT_MS / 2);
  publish(a, "job-1", 1);
  await company.pass();
  assert.deepEqual(heard, ["job-1:1", "job-1:2"]);
});

Deno.test("what was lost on the way is asked for again: no gap (events.O1)", async () => {
  const company = new Company();
  const [a, c] = [company.open("a1"), company.open("c1")];
  const { heard } = listen(c);
  await company.pass();
  company.cut.add("a1");
  publish(a, "job-1");
  await company.pass(SUBSCRIBER_LEASE_MS * 3);
  assert.deepEqual(heard, []);
  company.cut.clear();
  publish(a, "job-2");
  await company.pass(ASK_MS + SOON_MS * 20);
  assert.deepEqual(heard, ["job-1:1", "job-2:1"]);
});

Deno.test("events that came too fast for the listener are a gap (events.JF1)", async () => {
  const company = new Company();
  const [a, c] = [company.open("a1", { heldMax: 5 }), company.open("c1")];
  const { heard } = listen(c);
  await company.pass();
  for (let n = 1; n <= 20; n++) publish(a, `job-${n}`);
  await company.pass();
  assert.deepEqual(heard, ["gap", "job-16:1", "job-17:1", "job-18:1", "job-19:1", "job-20:1"]);
});

Deno.test("a node that has gone is a gap: it may have taken events with it (events.JF1)", async () => {
  const company = new Company();
  const [a, c] = [company.open("a1"), company.open("c1")];
  const { heard } = listen(c);
  await company.pass();
  publish(a, "job-1");
  company.cut.add("a1");
  company.known.delete("a1");
  await company.pass(PEERS_REFRESH_MS);
  assert.deepEqual(heard, ["gap"]);
});

Deno.test("a node that comes is heard from its birth on; an old one that is found late is a gap", async () => {
  const company = new Company();
  const old = company.open("a1");
  company.known.delete("a1");
  const c = company.open("c1");
  await company.pass(REPLAY_FROM_START_MS);
  const { heard } = listen(c);
  const young = company.open("b1");
  publish(young, "first");
  publish(old, "long-ago");
  await company.pass(PEERS_REFRESH_MS + SOON_MS);
  assert.deepEqual(heard, ["first:1"]);
  company.known.add("a1");
  await company.pass(PEERS_REFRESH_MS + SOON_MS);
  publish(old, "now");
  await company.pass();
  assert.deepEqual(heard, ["first:1", "gap", "now:1"]);
});

Deno.test("attention waits for a node that does not answer, but not for long (events.JF3)", async () => {
  const company = new Company();
  const [a, c] = [company.open("a1"), company.open("c1")];
  company.cut.add("a1");
  const { heard, attention } = listen(c);
  const past = pastOf(attention);
  await company.pass(REMOTE_SUBSCRIBE_MS_MAX - 1);
  assert.equal(past.versions, undefined);
  await company.pass(1);
  assert.deepEqual(past.versions, []);
  publish(a, "meanwhile");
  company.cut.clear();
  await company.pass(ASK_MS + 1_000);
  assert.deepEqual(heard, ["gap"], "what it did meanwhile is missing");
});

Deno.test("a listener that comes back soon finds what it missed; later it finds a gap", async () => {
  const company = new Company();
  const [a, c] = [company.open("a1"), company.open("c1")];
  listen(c).end();
  await company.pass(REMOTE_UNSUBSCRIBE_DELAY_MS / 2);
  publish(a, "job-1");
  await company.pass();
  const back = c.subscribe({ after: 0 }, () => {});
  assert.deepEqual([back.backlog.map(({ jobId }) => jobId), back.gap], [["job-1"], false]);
  await company.pass(REMOTE_UNSUBSCRIBE_DELAY_MS);
  assert.equal(c.subscribe({ after: back.latest }, () => {}).gap, true);
});

Deno.test("at the only node, a listener that comes back late finds no gap", async () => {
  const company = new Company();
  const only = company.open("a1", { isOnlyNode: true });
  listen(only).end();
  await company.pass(3 * REMOTE_UNSUBSCRIBE_DELAY_MS);
  publish(only, "job-1");
  await company.pass();
  const back = only.subscribe({ after: 0 }, () => {});
  assert.deepEqual([back.backlog.length, back.gap], [1, false]);
});

Deno.test("a thousand streams that open at once are told in few asks", async () => {
  const company = new Company();
  const [a, c] = [company.open("a1"), company.open("c1")];
  const all = Array.from({ length: 1_000 }, (_, n) => listen(c, `job-${n}`));
  await company.pass();
  assert.ok(company.asks < 10, `${company.asks} asks`);
  publish(a, "job-999");
  await company.pass();
  assert.deepEqual(all.at(-1)?.heard, ["job-999:1"]);
});

Deno.test("only a job's owner is asked for its events, or all if that is unknown (events.JF4)", async () => {
  for (const [owner, asked] of [["a1", ["a1"]], ["c1", []], ["gone", ["a1", "b1"]]] as const) {
    const company = new Company();
    const [, , c] = [company.open("a1"), company.open("b1"), company.open("c1")];
    company.owner = owner;
    const { stop } = c.attend("job-1", () => assert.fail("it has not moved"));
    await company.pass(3 * PEERS_REFRESH_MS);
    stop();
    await company.pass(3 * SUBSCRIBER_LEASE_MS);
    assert.deepEqual([[...company.asked], company.clock.timers], [asked, 0]);
  }
});

Deno.test("no event is lost when a job gets another owner (events.JF4)", async () => {
  const company = new Company();
  const [a, b, c] = [company.open("a1"), company.open("b1"), company.open("c1")];
  const versions: number[] = [];
  company.owner = "a1";
  c.attend("job-1", (past) => versions.push(...past.map(({ version }) => version)));
  c.subscribe({ jobId: "job-1" }, ({ version }) => versions.push(version));
  await company.pass();
  publish(a, "job-1", 2);
  company.owner = "b1";
  publish(b, "job-1", 3);
  await company.pass(PEERS_REFRESH_MS);
  publish(b, "job-1", 4);
  await company.pass();
  assert.deepEqual(versions, [2, 3, 4]);
});
