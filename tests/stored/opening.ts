/**
 * Opening: checks that a store has all that an earlier release wrote into it.
 * @module
 */
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { Client, untilAvailable } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { Receiver } from "../support/receiver.ts";
import type { Workspace } from "../support/workspace.ts";
import { additionsOf, type StoredWorld, workspaceFor } from "./releases.ts";
import { type Opened, readAll, SIGNING_SECRET, tellHook } from "./world.ts";

type Fields = Readonly<Record<string, unknown>>;

/** Fails unless `now` has everything of `then`; it may have more, other words in `detail`, and another `version`. */
function assertKept(now: unknown, then: unknown, where: string): void {
  if (typeof then !== "object" || then === null) return assert.equal(now, then, where);
  if (Array.isArray(then)) assert.equal((now as unknown[] | undefined)?.length, then.length, where);
  for (const [name, value] of Object.entries(then)) {
    if (name === "detail" || name === "version") continue;
    const found = (now as Fields | undefined)?.[name];
    if (name === "warnings") assertKept(timeless(found), timeless(value), `${where} ${name}`);
    else if (name === "waiting" && value === null && waitsForParents(then as Fields)) {
      // Version 0.7.0 gave no reason for a job that waits for its parents.
      assertKept(found, { reason: "flow-parents" }, `${where} ${name}`);
    } else assertKept(found, value, `${where} ${name}`);
  }
}

function waitsForParents({ upfront }: Fields): boolean {
  return (upfront as Fields | undefined)?.waiting === true;
}

/** Leaves out the warning that schedules get once the last date of the calendar `free` has passed. */
function timeless(warnings: unknown): string[] | undefined {
  return (warnings as string[] | undefined)?.filter((text) =>
    !/calendar free .*2027-12-26/.test(text)
  );
}

/** Fails unless a message has every field of another one; the values are from other events. */
function assertFields(now: unknown, then: unknown, where: string): void {
  if (Array.isArray(then)) return assert.ok(Array.isArray(now), where);
  if (typeof then !== "object" || then === null || now === null) return;
  for (const [name, value] of Object.entries(then)) {
    assert.ok(name in (now as Fields), `${where} ${name}`);
    assertFields((now as Fields)[name], value, `${where} ${name}`);
  }
}

/** Waits until the API's answer contains `wanted`. */
async function become(client: Client, path: string, wanted: Fields): Promise<Fields> {
  let last: Fields = {};
  return await eventually(async () => {
    last = (await client.request<Fields>(path)).body;
    return Object.entries(wanted).every(([name, value]) => last[name] === value) ? last : undefined;
  }, { what: () => `${path} to be ${JSON.stringify(wanted)}: ${JSON.stringify(last)}` });
}

async function ask(client: Client, request: string, json?: unknown, status = 200): Promise<Fields> {
  const [method = "", path = ""] = request.split(" ");
  const answer = await untilAvailable(() => client.send<Fields>(path, { method, json }));
  assert.equal(answer.status, status, `${request}: ${JSON.stringify(answer.body)}`);
  return answer.body;
}

/** The work that the earlier version had accepted is done. */
async function assertGoesOn(client: Client): Promise<void> {
  const again = await untilAvailable(() =>
    client.post({ name: "echo", payload: "once" }, { "idempotency-key": "order-7" })
  );
  assert.deepEqual([again.status, again.body.state], [200, "completed"]);
  await ask(client, "POST /job", { name: "echo", unique: { key: "invoice-7" } }, 409);

  const { attempts } = await become(client, "/job/under-way", { state: "running" });
  assert.equal((attempts as Fields[])[0]?.["outcome"], "lost", "its node was killed");
  await client.cancel("under-way");
  await become(client, "/job/under-way", { state: "cancelled" });

  await ask(client, "POST /job/later/run");
  await ask(client, "POST /job/retrying/run");
  const fired = Number((await ask(client, "GET /schedule/each"))["fired"]);
  await ask(client, "PUT /queue/still", { paused: false });
  for (const id of ["later", "retrying", "waiting", "trip%2Fb"]) {
    await become(client, `/job/${id}`, { state: "completed" });
  }
  await become(client, "/flow/trip", { state: "completed" });
  await eventually(
    async () => Number((await ask(client, "GET /schedule/each"))["fired"]) > fired + 1 || undefined,
    { what: "the schedule to fire" },
  );
  await ask(client, "POST /schedule/nightly/resume");

  const repair = { payload: { plan: [] } };
  // Its flow has compensated for it.
  await ask(client, "POST /job/broken%2Fa/retry", repair, 409);
  for (const [id, more] of [["dead", {}], ["broken%2Fa", { resumeFlow: true }]] as const) {
    await ask(client, `POST /job/${id}/retry`, { ...repair, ...more });
    await become(client, `/job/${id}`, { state: "completed" });
  }
}

/** Receivers get messages in the form of the earlier version. */
async function assertTells(
  client: Client,
  { receiver, then }: { readonly receiver: Receiver; readonly then: StoredWorld["told"] },
): Promise<void> {
  const { subject } = then["/ops"]!.body as Fields;
  await eventually(
    () =>
      receiver.requests.find(({ body }) => {
        return body["type"] === "orrery.alert.resolved" && body["subject"] === subject;
      }),
    { what: "the end of the incident" },
  );
  const now = await tellHook(client, receiver);
  for (const [path, { headers, body }] of Object.entries(then)) {
    assert.deepEqual(headers.filter((name) => !now[path]?.headers.includes(name)), [], path);
    assertFields(now[path]?.body, body, path);
  }
  const { headers, text } = receiver.requests.findLast(({ path }) => path === "/hook")!;
  const [id, at] = ["id", "timestamp"].map((name) => headers.get(`webhook-${name}`));
  const signature = createHmac("sha256", SIGNING_SECRET).update(`${id}.${at}.${text}`);
  assert.equal(headers.get("webhook-signature"), `v1,${signature.digest("base64")}`);
}

/** A job that waited for its handler runs when that comes. */
async function assertFindsHandler(client: Client, workspace: Workspace): Promise<void> {
  await workspace.writeHandler(
    "nobody",
    `export default { name: "nobody", isolation: "inline", run() {} };`,
  );
  await ask(client, "POST /handlers/reload");
  await become(client, "/job/unknown", { state: "completed" });
}

/** A node finds everything of a release's world in the store at `url`, and goes on with its work. */
export async function assertOpens(
  { answers, told, key }: StoredWorld,
  { url, version, postgres }: Pick<Opened, "version" | "postgres"> & { readonly url: string },
): Promise<void> {
  await using receiver = Receiver.start();
  await using workspace = await workspaceFor(version, { receiver });
  const node = await workspace.start({ store: url });
  const client = new Client(() => node.url, key);
  const additions = additionsOf(version);
  const now = await readAll(client, additions.flatMap(({ read }) => read));
  for (const [path, then] of Object.entries(answers)) assertKept(now[path], then, path);
  await assertGoesOn(client);
  for (const one of additions) await one.assertGoesOn({ version, client, workspace, postgres });
  await assertFindsHandler(client, workspace);
  await assertTells(client, { receiver, then: told });
  const complaints = node.lines.filter(({ event }) =>
    /^(record\.|actor\.|secrets\.locked)/.test(`${event}`)
  );
  assert.deepEqual(complaints, []);
}
