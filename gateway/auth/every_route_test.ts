/**
 * Every operation that the API declares, asked by a team about its own things, another team's and none: what is another's
 * is neither shown, changed nor told to exist. A new route is asked, too; if it needs a body, it has to be named here.
 * @module
 */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import { setup } from "../testing/setup.ts";
import { jobOf as job, teams, unlike } from "./testing/teams.ts";

interface Operation {
  readonly operationId: string;
  readonly security: readonly unknown[];
}

/** A request whose path and body are about the things called `id`, in the queue `queue`. */
type BodyOf = (id: string, queue: string) => unknown;

const RANGE = { from: "2025-12-31T00:00:00Z", to: "2025-12-31T02:00:00Z" };
const ofQueue: BodyOf = (_, queue) => ({ queue });
const inNamespace: BodyOf = (_, namespace) => ({ name: "mail", namespace });
const asked = (fields: string) => `{ id ${fields} }`;

/** The bodies of the operations that teams may use and that need one. */
const BODIES: Readonly<Record<string, BodyOf>> = {
  submitJob: (id, queue) => ({ id, ...job(queue) }),
  submitJobs: (id, queue) => [{ id, ...job(queue) }],
  submitBatch: (id, queue) => ({ submissions: [{ job: { id, ...job(queue) } }] }),
  previewJobs: (id, queue) => ({ rows: [{ job: { id, ...job(queue) } }] }),
  checkDeadlock: (id) => ({ attempt: 1, awaited: [id] }),
  waitForJobs: (id) => ({ ids: [id] }),
  retryJobs: ofQueue,
  runJobs: ofQueue,
  cancelJobs: ofQueue,
  purgeJobs: ofQueue,
  dismissJobs: ofQueue,
  restoreJobs: ofQueue,
  amendJob: () => ({ status: 1 }),
  completeJob: () => ({ result: 1 }),
  updateJob: () => ({ priority: 9 }),
  readJobFile: () => ({ content: btoa("name\necho") }),
  readCalendarFile: () => ({ fileName: "a.txt", content: btoa("2027-12-25") }),
  setQueue: () => ({ paused: true }),
  setTenant: () => ({ concurrency: 2 }),
  setTenantDefaults: () => ({ concurrency: 2 }),
  setCooldown: () => ({ for: "1m" }),
  pauseQueues: (_, namespace) => ({ namespace }),
  resumeQueues: (_, namespace) => ({ namespace }),
  pauseHandler: inNamespace,
  resumeHandler: inNamespace,
  pauseTenant: inNamespace,
  resumeTenant: inNamespace,
  pauseWorker: (id) => ({ id }),
  resumeWorker: (id) => ({ id }),
  createSchedule: (id, queue) => ({ id, every: "1h", job: job(queue) }),
  putSchedule: (_, queue) => ({ every: "2h", job: job(queue) }),
  previewSchedule: (_, queue) => ({ every: "1h", job: job(queue) }),
  backfillSchedule: () => RANGE,
  createFlow: (id, queue) => ({ id, jobs: [{ job: job(queue) }] }),
  work: (id, queue) => ({ worker: { id, queues: [queue], handlers: [{ name: "mail" }] } }),
  answerReplay: (token) => ({ token, kind: "outcomes", batch: "0", page: 0, after: 0 }),
  graphql: (id) => ({
    query: `{ job(id: "${id}") ${asked("payload")} schedule(id: "${id}") ${asked("state")}
      flow(id: "${id}") ${asked("state")} jobs { nodes ${asked("payload")} } }`,
  }),
};
const byKey = (id: string, queue: string) => `?key=${id}&queue=${queue}`;
/** The same for queries. */
const QUERIES: Readonly<Record<string, (id: string, queue: string) => string>> = {
  listReplays: () => "?name=mail",
  getFlowParents: () => "?job=a",
  detachFlowParent: () => "?job=a&parent=b",
  getUniqueJob: byKey,
  cancelUniqueJob: byKey,
  revokeFlowJob: () => "?key=mail",
};
/** Answered where people sign in; what they tell is nobody's in particular. */
const FOR_BROWSERS: readonly string[] = ["signIn", "finishSignIn", "signOut"];
/** Their path names what they make: an id that another team has is told to be taken, as by `POST`. */
const MAKES: readonly string[] = ["putSchedule"];

/** Every operation, reads first and deletions last, so that there is something left to ask for. */
async function operations() {
  const { json } = await setup().ask("GET /openapi.json");
  const order = ["get", "put", "patch", "post", "delete"];
  return Object.entries(json.paths as Record<string, Record<string, Operation>>)
    .flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, { operationId, security }]) => {
        const needsKey = security.length > 0;
        const request = (id: string, queue: string) => {
          const name = path.startsWith("/queue/") ? queue : id;
          const line = `${method.toUpperCase()} ${
            path.replace(/\{\w+\}/, name).replace("{name}", "go")
          }`;
          const body = method === "get" ? undefined : BODIES[operationId]?.(id, queue);
          return [line + (QUERIES[operationId]?.(id, queue) ?? ""), { body }] as const;
        };
        return { operationId, needsKey, method, named: path.includes("{"), request };
      })
    )
    .toSorted((a, b) => order.indexOf(a.method) - order.indexOf(b.method));
}

Deno.test("every operation keeps what is another team's: unseen, unchanged, and like none at all", async () => {
  const { ask, ofRed } = await teams();
  const all = await operations();
  assert.ok(all.length > 50, `only ${all.length} operations`);
  for (const { operationId, needsKey, named, request } of all) {
    if (needsKey) assert.equal((await ask(null, ...request("red-one", "red"))).status, 401);
    // A reset tells what it has changed, so only repetitions can be compared.
    if (operationId === "resetQueue") await ask("blue", ...request("blue-one", "blue"));
    const before = await ofRed();
    // Its things by their names, with a queue of the team's own and with its own queue.
    const namesQueue = !isDeepStrictEqual(request("red-one", "blue"), request("red-one", "red"));
    for (const queue of namesQueue ? ["blue", "red"] : ["blue"]) {
      const other = await ask("blue", ...request("red-one", queue));
      assert.doesNotMatch(other.text, /red secret/, operationId);
      assert.equal(await ofRed(), before, operationId);
      if (operationId === "followEvents") assert.doesNotMatch(other.text, /red-one/);
      if (!named) continue;
      if (MAKES.includes(operationId)) assert.ok(other.status >= 400, operationId);
      else {
        const none = await ask("blue", ...request("none-one", queue === "red" ? "none" : queue));
        const seen = [other, none].map(({ status, text, headers }) => [
          ...[status, unlike(text), [...headers].filter(([name]) => name !== "content-length")],
        ]);
        assert.deepEqual(seen[0], seen[1], operationId);
      }
    }
  }
});

Deno.test("every operation that is open to teams works for a team's own things", async () => {
  const { ask, ofRed, furnish } = await teams();
  const before = await ofRed();
  const forAll: string[] = [];
  for (const { operationId, request } of await operations()) {
    await furnish("blue");
    const { status, text } = await ask("blue", ...request("blue-one", "blue"));
    if (status === 403 && text.includes("a key that is not restricted to namespaces")) {
      forAll.push(operationId);
    } else if (
      !/(Calendar|Failure|Worker)$/.test(operationId) && !FOR_BROWSERS.includes(operationId)
    ) {
      const isAnswered = status < 400 || status === 409;
      assert.ok(isAnswered, `${operationId}: ${status} ${text} (does it need a body in BODIES?)`);
    }
  }
  assert.ok(forAll.includes("cluster") && !forAll.includes("getJob"));
  assert.equal(JSON.parse(await ofRed())[0].length, JSON.parse(before)[0].length);
});
