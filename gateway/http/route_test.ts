import assert from "node:assert/strict";
import { type Context, Hono, z } from "../../deps.ts";
import { MemoryBudget } from "../../runtime/memory/budget.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import type { Caller } from "../auth/access_requirements.ts";
import { duration, wholeText } from "../schemas/fields.ts";
import { BodyReader } from "./body.ts";
import { Deadlines } from "./deadlines.ts";
import { Problem } from "./problem.ts";
import { RequestMemory } from "./request_memory.ts";
import { JsonText, Reply, responseOf } from "./reply.ts";
import { IDEMPOTENCY_KEY } from "./request_headers.ts";
import { type Answer, callHandler, type Route, route } from "./route.ts";
import { honoPath } from "./route_index.ts";

const parcel = z.strictObject({ id: z.string(), waitMs: z.int() });
const DECLARED = {
  path: "/parcel/{id}",
  access: "open",
  id: "parcel",
  tag: "jobs",
  summary: "A parcel",
  params: z.strictObject({ id: z.string().max(9, "must be short") }),
} as const;
const PUT = route({
  ...DECLARED,
  method: "PUT",
  query: z.strictObject({ count: wholeText(1, 9).optional() }),
  headers: { "Idempotency-Key": IDEMPOTENCY_KEY },
  body: { schema: z.strictObject({ wait: duration().optional() }), optional: true },
  responses: { 200: { description: "It is there", schema: parcel } },
  handle: ({ params: { id }, query: { count = 1 }, headers, body: { wait = 0 }, sent }) => ({
    id: [id, headers["Idempotency-Key"], JSON.stringify(sent)].join(" "),
    waitMs: count * wait,
  }),
});

/** What `declared` answers to a request, by a gateway of its own. */
async function ask(declared: Route, path: string, init: RequestInit = {}) {
  const app = new Hono();
  const clock = new VirtualClock(0);
  const bodies = new BodyReader(new Deadlines(clock, 1_000), clock);
  app.on(declared.method, [honoPath(declared.path)], async (context: Context) => {
    const caller = {} as Caller;
    const answer = await callHandler(declared, {
      context,
      caller,
      memory: new RequestMemory(new MemoryBudget(new VirtualClock()), "key"),
      bodies,
      bodyBytesMax: 100,
    });
    if (!(answer instanceof Problem)) return responseOf(answer);
    return Response.json(answer.more.errors, { status: answer.status });
  });
  const request = new Request(`http://a${path}`, { method: declared.method, ...init });
  const response = await app.fetch(request);
  return [response.status, await response.json()];
}

const JSON_BODY = { "content-type": "application/json" };

Deno.test("a handler gets what the schemas make of a request, and the body as it was sent", async () => {
  const headers = { ...JSON_BODY, "idempotency-key": "k" };
  assert.deepEqual(
    await ask(PUT, "/parcel/a,b?count=2", { headers, body: '{"wait":"1s"}' }),
    [200, { id: 'a/b k {"wait":"1s"}', waitMs: 2_000 }],
  );
  assert.deepEqual(await ask(PUT, "/parcel/a"), [200, { id: "a  {}", waitMs: 0 }]);
});

Deno.test("whatever part does not fit its schema is refused by its name, before the handler", async () => {
  const cases = [
    ["/parcel/abcdefghij", {}, 400, "id"],
    ["/parcel/a?count=0", {}, 400, "count"],
    ["/parcel/a?count=1&count=2", {}, 400, "count"],
    ["/parcel/a?size=1", {}, 400, "size"],
    ["/parcel/a", { headers: { "idempotency-key": "a b" } }, 400, "Idempotency-Key"],
    ["/parcel/a", { headers: JSON_BODY, body: '{"wait":-1}' }, 400, "wait"],
    ["/parcel/a", { headers: { "content-type": "text/csv" }, body: "a" }, 415, "Content-Type"],
    ["/parcel/a", { headers: JSON_BODY, body: `"${"a".repeat(100)}"` }, 413, ""],
  ] as const;
  for (const [path, init, status, field] of cases) {
    const [given, errors] = await ask(PUT, path, init);
    assert.deepEqual([given, errors[0].path], [status, field], path);
  }
});

Deno.test("an answer has the status and the text that the handler gives it", async () => {
  const responses = {
    200: { description: "It is there", schema: parcel },
    202: { description: "It comes", schema: parcel },
  };
  const get = (
    handle: () => Reply<202, z.output<typeof parcel>> | JsonText<{ id: string; waitMs: number }>,
  ) => route({ ...DECLARED, method: "GET", responses, handle });
  const text = new JsonText<z.output<typeof parcel>>('{"id":"a","waitMs":10000000000000000001}');
  assert.equal((await ask(get(() => text), "/parcel/a"))[0], 200);
  const later = await ask(get(() => new Reply(202, { id: "a", waitMs: 1 })), "/parcel/a");
  assert.deepEqual(later, [202, { id: "a", waitMs: 1 }]);
});

Deno.test("the compiler refuses an answer that the declaration does not have", () => {
  const responses = { 200: { description: "It is there", schema: parcel } };
  type Takes<Value> = Value extends Answer<typeof responses> ? true : false;
  type Parcel = { readonly id: string; readonly waitMs: number };
  const taken = [
    true satisfies Takes<Parcel>,
    false satisfies Takes<{ readonly id: string }>,
    true satisfies Takes<Reply<200, Parcel>>,
    false satisfies Takes<Reply<202, Parcel>>,
    false satisfies Takes<JsonText<{ readonly id: string }>>,
  ];
  assert.deepEqual(taken, [true, false, true, false, false]);
});
