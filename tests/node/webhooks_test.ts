import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import type { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { type Received, Receiver } from "../support/receiver.ts";
import { LONG } from "../support/test_length.ts";
import { Workspace } from "../support/workspace.ts";
import type { NodeProcess } from "../support/node_process.ts";

/** A webhook, as the API shows it. */
interface WebhookView {
  readonly id: string;
  readonly status: string;
  readonly waiting: number;
  readonly sequence: number;
  readonly lost: number;
  readonly lastError: { readonly message: string } | null;
  readonly signingSecret?: string;
}

interface EventView {
  readonly id: string;
  readonly type: string;
  readonly subject: string;
  readonly time: string;
  readonly sequence: string;
}

const OWN = { webhooks: { allowPrivate: true } };

function post<Body = WebhookView>(client: Client, path: string, json?: unknown) {
  return client.send<Body>(path, json === undefined ? {} : { json });
}

/** Creates the webhook `in`; returns its secret. */
async function subscribe(client: Client, receiver: Receiver, more: Record<string, unknown> = {}) {
  const { status, body } = await post(client, "/webhook", {
    id: "in",
    url: `${receiver.url}/in`,
    ...more,
  });
  assert.equal(status, 201, JSON.stringify(body));
  return body.signingSecret ?? "";
}

async function webhook(client: Client): Promise<WebhookView> {
  return (await client.request<WebhookView>("/webhook/in")).body;
}

/** The events of single requests and of batches, in order. */
function eventsOf(requests: readonly Received[]): EventView[] {
  return requests.flatMap(({ text }) => JSON.parse(text) as EventView | EventView[]);
}

/** The types of each job's events, without repeats of one id. */
function stories(requests: readonly Received[]): ReadonlyMap<string, string[]> {
  const seen = new Set<string>();
  const stories = new Map<string, string[]>();
  for (const { id, subject, type } of eventsOf(requests)) {
    if (seen.has(id)) continue;
    seen.add(id);
    stories.set(subject, [...stories.get(subject) ?? [], type.replace("orrery.job.", "")]);
  }
  return stories;
}

function assertSigned({ headers, text }: Received, secret: string): void {
  const key = Uint8Array.from(atob(secret.slice("whsec_".length)), (unit) => unit.charCodeAt(0));
  const content = `${headers.get("webhook-id")}.${headers.get("webhook-timestamp")}.${text}`;
  const signature = createHmac("sha256", key).update(content).digest("base64");
  assert.equal(headers.get("webhook-signature"), `v1,${signature}`);
}

/** Waits until all events were acknowledged. */
async function settled(client: Client): Promise<WebhookView> {
  return await eventually(async () => {
    const view = await webhook(client);
    return view.waiting === 0 && view.sequence > 0 ? view : undefined;
  }, { what: "an empty backlog" });
}

const LIFE = ["running", "completed"];

/** What a step has: the shared node, and a receiver of its own for the webhook `in`. */
interface Scene {
  readonly client: Client;
  readonly node: NodeProcess;
  readonly receiver: Receiver;
}

async function signsAndFilters({ client, node, receiver }: Scene): Promise<void> {
  const secret = await subscribe(client, receiver, { queues: ["told*"] });
  assert.match(secret, /^whsec_/);
  const jobs = Array.from({ length: 40 }, (_, at) => ({
    id: `job-${at}`,
    name: "noop",
    queue: at % 2 === 0 ? "told.a" : "other",
  }));
  await client.bulk(jobs);
  const requests = await receiver.took(40);
  for (const request of requests) assertSigned(request, secret);
  const told = stories(requests);
  assert.equal(told.size, 20);
  for (const [id, events] of told) assert.deepEqual([id, events], [id, LIFE]);
  for (const { headers, body } of requests) assert.equal(headers.get("webhook-id"), body["id"]);
  const view = await settled(client);
  assert.deepEqual([view.sequence, view.lost], [40, 0]);
  const shown = JSON.stringify([view, (await client.request("/webhooks")).body]);
  assert.ok(!shown.includes(secret) && !JSON.stringify(node.lines).includes(secret));
}

async function catchesUp({ client, receiver }: Scene): Promise<void> {
  await subscribe(client, receiver, { batch: 100 });
  await receiver.down();
  await client.bulk(Array.from({ length: 200 }, (_, at) => ({ id: `missed-${at}`, name: "noop" })));
  const failing = await eventually(async () => {
    const view = await webhook(client);
    return view.status === "failing" && view.waiting === 400 ? view : undefined;
  }, { what: "a failing webhook with a backlog" });
  assert.match(failing.lastError?.message ?? "", /refused/i);
  receiver.up();
  await settled(client);
  assert.equal((await webhook(client)).status, "active");
  const told = stories(receiver.requests);
  assert.equal(told.size, 200);
  for (const events of told.values()) assert.deepEqual(events, LIFE);
  const numbers = eventsOf(receiver.requests).map(({ sequence }) => sequence);
  assert.deepEqual(numbers, [...numbers].sort());
}

Deno.test("committed events are sent although the node is killed before and during the delivery", async () => {
  await using receiver = Receiver.start();
  await using workspace = await Workspace.create({ config: OWN });
  const first = await workspace.serve();
  await subscribe(first.client, receiver);
  receiver.answer(503);
  const ids = Array.from({ length: LONG ? 300 : 100 }, (_, at) => `job-${at}`);
  await first.client.bulk(ids.map((id) => ({ id, name: "noop" })));
  await first.client.reach("job-50", "completed");
  await first.node.end("SIGKILL");
  assert.equal(receiver.requests.length, 0);
  receiver.answer(200);
  const second = await workspace.serve();
  await receiver.took(50);
  await second.node.end("SIGKILL");
  const third = await workspace.serve();
  for (const id of ids) await third.client.reach(id, "completed");
  await eventually(() => {
    const told = stories(receiver.requests);
    return ids.every((id) => told.get(id)?.at(-1) === "completed") ? true : undefined;
  }, { what: "every job's end" });
  await settled(third.client);
  for (const events of stories(receiver.requests).values()) {
    // A job that was running when the node died is pending, and runs again.
    assert.match(events.join(" "), /^running( pending running)* completed$/);
  }
});

Deno.test("a receiver that fails for too long is paused and alerted; resumed, it gets the waiting events", async () => {
  await using receiver = Receiver.start();
  const channels = {
    ops: { type: "webhook", url: `${receiver.url}/ops`, allowPrivate: true },
  };
  const rules = [{ on: ["webhook.paused"], channels: ["ops"], group: 0 }];
  await using workspace = await Workspace.create({
    config: { webhooks: { allowPrivate: true, pauseAfter: "1s" }, alerts: { channels, rules } },
  });
  await using broken = Receiver.start();
  const { client } = await workspace.serve();
  const secret = await subscribe(client, broken);
  // The excerpt of this answer ends within the secret.
  broken.answer(500, { body: " ".repeat(170) + secret });
  await client.submit({ id: "job-1", name: "noop" });
  const [notice] = await receiver.took(1);
  assert.equal((notice?.body["data"] as { kind: string }).kind, "webhook.paused");
  assert.ok(!(await webhook(client)).lastError!.message.includes(secret.slice(0, 20)));
  await client.reach("job-1", "completed");
  await eventually(async () => (await webhook(client)).waiting === 2 || undefined, {
    what: "both events of the job",
  });
  assert.equal((await webhook(client)).status, "paused");
  broken.answer(200);
  assert.equal((await post(client, "/webhook/in/resume")).status, 200);
  await settled(client);
  assert.deepEqual(stories(broken.requests).get("job-1"), LIFE);
  await receiver.took(2);
});

async function replays({ client, receiver }: Scene): Promise<void> {
  await subscribe(client, receiver, { states: ["completed"] });
  for (const [at, id] of ["one", "two", "three"].entries()) {
    await client.submit({ id, name: "noop" });
    // A replay goes by when an event reached the webhook, which must be before the next job ends.
    await receiver.took(at + 1);
    await settled(client);
  }
  const first = eventsOf(await receiver.took(3));
  assert.deepEqual(first.map(({ subject }) => subject), ["one", "two", "three"]);
  await post(client, "/webhook/in/replay", { from: first[1]?.time });
  await receiver.took(5);
  await settled(client);
  await post(client, "/webhook/in/replay", { sequence: Number(first[2]?.sequence) });
  const all = eventsOf(await receiver.took(6)).map(({ id }) => id);
  const [one, two, three] = first.map(({ id }) => id);
  assert.deepEqual(all.slice(0, 3), [one, two, three]);
  assert.deepEqual(all.slice(3).sort(), [two, three, three].sort());
  const tried = await post<{ delivered: boolean }>(client, "/webhook/in/test");
  assert.deepEqual(tried.body, { delivered: true, error: null } as never);
  receiver.answer(403);
  const bad = await post<{ error: string }>(client, "/webhook/in/test");
  assert.match(bad.body.error, /answered 403/);
}

async function passesRefusedEvent({ client, receiver }: Scene): Promise<void> {
  const subjects: string[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const { subject } = await request.json();
      subjects.push(subject);
      return new Response(null, { status: subject === "refused" ? 422 : 200 });
    },
  );
  await subscribe(client, receiver, {
    url: `http://127.0.0.1:${server.addr.port}`,
    states: ["completed"],
  });
  await post(client, "/webhook/in/pause");
  const waiting = (count: number) =>
    eventually(async () => (await webhook(client)).waiting === count || undefined, {
      what: `${count} waiting events`,
    });
  await client.submit({ id: "refused", name: "noop" });
  await waiting(1);
  await client.bulk(Array.from({ length: 120 }, () => ({ name: "noop" })));
  await waiting(121);
  await post(client, "/webhook/in/resume");
  await waiting(1);
  assert.equal(subjects.filter((subject) => subject !== "refused").length, 120);
  const { status, lastError } = await webhook(client);
  assert.equal(status, "failing");
  assert.match(lastError?.message ?? "", /job refused are set aside: the receiver answered 422/);
}

const STEPS = {
  "events are signed, filtered, in each job's order, and the secret is shown once": signsAndFilters,
  "a receiver that was unreachable misses nothing, and gets it in order, in batches": catchesUp,
  "events are sent again from a time or a number, and a test delivery returns its result": replays,
  "other jobs' events pass a refused one, which is set aside": passesRefusedEvent,
};

Deno.test("a webhook", async (test) => {
  await using workspace = await Workspace.create({ config: OWN });
  const { client, node } = await workspace.serve();
  for (const [step, run] of Object.entries(STEPS)) {
    await using receiver = Receiver.start();
    await test.step(step, () => run({ client, node, receiver }));
    await client.send("/webhook/in", { method: "DELETE" });
  }
});

Deno.test("private addresses are refused unless the configuration allows them, and no secret is shown", async () => {
  await using receiver = Receiver.start();
  await using workspace = await Workspace.create();
  const { client } = await workspace.serve({
    env: { ORRERY_WEBHOOK_IN: "what-nobody-may-see-0123" },
  });
  const url = receiver.url.replace("127.0.0.1", "localhost");
  await subscribe(client, receiver, { url, secretEnv: "ORRERY_WEBHOOK_IN" });
  const tried = await post<{ error: string }>(client, "/webhook/in/test");
  assert.match(tried.body.error, /address is private: set webhooks\.allowPrivate/);
  await post(client, "/webhook", {
    id: "lost",
    url: receiver.url,
    secretEnv: "ORRERY_WEBHOOK_LOST",
  });
  const missing = await post<{ error: string }>(client, "/webhook/lost/test");
  assert.match(missing.body.error, /ORRERY_WEBHOOK_LOST is not set/);
  assert.equal(receiver.requests.length, 0);
});
