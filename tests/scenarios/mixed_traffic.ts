/**
 * MixedTraffic: every kind of request of the previous release, begun through one node and continued through another.
 * @module
 */
import assert from "node:assert/strict";
import { type Client, untilAvailable } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import type { Receiver } from "../support/receiver.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Two nodes, and a name that no other traffic uses. */
export interface Crossing {
  readonly from: Client;
  readonly to: Client;
  /** `from`, with a key for the namespace `team`. */
  readonly team: Client;
  readonly receiver: Receiver;
  readonly id: string;
}

const ECHO = { name: "echo", queue: "team" };
const FAILING = { name: "declined", queue: "team" };

/** The text of the handler `declined`: a retry rule of its own, and an error with details, unless it gets a payload. */
export const DECLINED_HANDLER = `export default {
  name: "declined",
  isolation: "inline",
  retry: { attempts: 2, base: "1ms" },
  async run(ctx, payload) {
    await ctx.step("reserve", () => 1);
    if (payload) return payload;
    throw Object.assign(new Error("no card", { cause: new Error("expired") }), { code: "E_CARD" });
  },
};`;

/** These do no harm if they arrive twice. */
const IDEMPOTENT = /^(GET|PUT) |\/pause$/;

/** Sends a request that must succeed. As a client does, it repeats a refused one, and an idempotent one whose outcome is unknown. */
export async function ask(client: Client, request: string, json?: unknown): Promise<Fields> {
  const [method = "", path = ""] = request.split(" ");
  const { status, body } = await eventually(async () => {
    const answer = await untilAvailable(() => client.send<Fields>(path, { method, json }));
    return answer.status === 504 && IDEMPOTENT.test(request) ? undefined : answer;
  }, { what: `a known outcome of ${request}` });
  assert.ok(status < 300, `${request}: ${status} ${JSON.stringify(body)}`);
  return body;
}

/** Waits until a job or flow is in `state`. */
export function reach(client: Client, path: string, state: string): Promise<Fields> {
  let last: Fields = {};
  return eventually(async () => {
    last = await ask(client, `GET ${path}`);
    return last["state"] === state ? last : undefined;
  }, { what: () => `${path} to be ${state}: ${JSON.stringify(last)}`, everyMs: 150 });
}

/** Rejects unless all of it works. */
export async function mixedTraffic(crossing: Crossing): Promise<void> {
  const kinds = [failures, commands, flows, schedules, uniqueKeys, limits];
  await Promise.all(kinds.map((kind) => kind({ ...crossing, id: `${crossing.id}-${kind.name}` })));
  for (
    const list of ["jobs", "flows", "schedules", "jobs/counts", "alerts", "webhooks", "metrics"]
  ) {
    await ask(crossing.to, `GET /${list}`);
  }
}

async function failures({ from, to, team, id }: Crossing): Promise<void> {
  await ask(team, "POST /job", { ...FAILING, id, sla: { finishWithin: "1h" } });
  const { error, attempt } = await reach(to, `/job/${id}`, "failed");
  assert.deepEqual([(error as Fields)["message"], attempt], ["no card", 2]);
  await ask(from, `POST /job/${id}/retry`, { payload: "paid" });
  assert.equal((await reach(to, `/job/${id}`, "completed"))["result"], "paid");
  assert.match(JSON.stringify(await ask(to, `GET /job/${id}/steps`)), /reserve/);
}

async function commands({ from, to, team, id }: Crossing): Promise<void> {
  const payload = "x".repeat(2_000);
  await ask(team, "POST /job", { ...ECHO, id, payload, delay: "1h" });
  await ask(from, `POST /job/${id}/run`);
  assert.equal((await reach(to, `/job/${id}`, "completed"))["result"], payload);
  await ask(to, "POST /job", { ...ECHO, id: `${id}-2`, name: "sleep", payload: { ms: 600_000 } });
  await reach(to, `/job/${id}-2`, "running");
  await ask(team, `DELETE /job/${id}-2`);
  await reach(to, `/job/${id}-2`, "cancelled");
}

async function flows({ from, to, team, id }: Crossing): Promise<void> {
  const after = (job: Fields) => [{ key: "a", job }, { key: "b", job: ECHO, dependsOn: ["a"] }];
  await ask(team, "POST /flow", { id, jobs: after(ECHO), callback: { ...ECHO, payload: {} } });
  await reach(to, `/flow/${id}`, "completed");
  await ask(team, "POST /flow", { id: `${id}-2`, jobs: after(FAILING) });
  await reach(to, `/flow/${id}-2`, "failed");
  await ask(from, `POST /flow/${id}-2/retry`);
  await to.until(`${id}-2/a`, ({ attempts }) => attempts.length === 4, { what: "was retried" });
}

async function schedules({ from, to, team, id }: Crossing): Promise<void> {
  await ask(from, `PUT /calendar/${id}`, { dates: ["2001-01-01"] });
  const timing = { timezone: "Europe/Berlin", exclude: { calendars: [id] }, job: ECHO };
  const startAt = "2035-03-24T12:00:00Z";
  await ask(team, `PUT /schedule/${id}`, { ...timing, cron: "30 2 * * *", startAt });
  // That night has no 02:30.
  assert.match(JSON.stringify(await ask(to, `GET /schedule/${id}/next?count=1`)), /2035-03-25T01/);
  await ask(team, `PUT /schedule/${id}`, { ...timing, cron: "* * * * * *", overlap: "skip" });
  await eventually(
    async () => (await to.list(`scheduleId=${id}&state=completed`))[0],
    { what: `a job of ${id}`, everyMs: 250 },
  );
  await ask(to, `POST /schedule/${id}/pause`);
  await ask(from, `DELETE /schedule/${id}`);
}

async function uniqueKeys({ from, to, id }: Crossing): Promise<void> {
  const unique = { ...ECHO, delay: "1h", unique: { key: id } };
  await ask(from, "POST /job", unique);
  assert.equal((await untilAvailable(() => to.post(unique))).status, 409);
  const debounced = { ...ECHO, debounce: { key: `${id}-2`, wait: "1h" } };
  await ask(from, "POST /job", { ...debounced, payload: 1 });
  const last = await ask(to, "POST /job", { ...debounced, payload: 2 });
  assert.equal((await from.job(String(last["id"]))).payload, 2);
  const headers = { "idempotency-key": id };
  const first = await from.submit(FAILING, headers);
  const again = await untilAvailable(() => to.post(FAILING, headers));
  assert.deepEqual([again.status, again.body.id], [200, first.id]);
}

async function limits({ from, to, receiver, id }: Crossing): Promise<void> {
  const queue = `hooked.${id}`;
  await ask(from, `PUT /queue/${queue}`, { concurrency: 1, rate: { limit: 50, per: "second" } });
  const ids = [1, 2, 3].map((at) => `${id}-${at}`);
  for (const id of ids) await ask(to, "POST /job", { ...ECHO, queue, id });
  for (const id of ids) {
    await eventually(() => receiver.requests.find(({ text }) => text.includes(`"${id}"`)), {
      what: `the webhook's message about ${id}`,
    });
  }
}
