/**
 * Scenario: what the program of each generated client must send and see, on today's node and on a later release.
 * @module
 */
import assert from "node:assert/strict";
import { hashOfKey } from "../../../services/keys/key_ring.ts";
import { Workspace } from "../../support/workspace.ts";
import { run } from "../conformance/languages.ts";

const KEY = "a-key-for-generated-clients-0123456789";
const PAYLOADS = [
  { a: [1, null, { b: "c" }] },
  {},
  [1, "a"],
  [],
  "a",
  "",
  2 ** 42,
  0.1,
  0,
  false,
  null,
];

const HANDLER = `export default {
  name: "declared", isolation: "inline", queue: "billing", priority: 9, tags: ["declared"],
  retry: { attempts: 7, on: ["Busy"] }, retention: { completed: "90d" },
  run(ctx, payload) {
    if (payload === "fail") throw Object.assign(new Error("declined"), { code: 402 });
    return payload === "wait" ? ctx.waitFor("approval") : payload;
  },
};`;

/** The lines that a program prints. */
function expected(scheduled: string): unknown[] {
  return [
    ["delayed", scheduled, 2, 3e9],
    ["inherited", 9, ["declared"], ["Busy"]],
    ["refused", 409, true],
    ["cancelled", "cancelled"],
    ["repeated", true],
    ["due", Date.parse("2100-01-01T00:00:00.123Z")],
    ["declared", "billing", 7, 90 * 86_400_000],
    ...PAYLOADS.map((payload) => ["completed", payload, payload]),
    ["failed", "declined"],
    ["waits", "approval"],
    ["listed", PAYLOADS.length + 4],
    ["schedule", "leap", 9],
  ];
}

/** Runs the program against a new node. With the argument `habits`, it goes on to print what is special to its language. */
export async function checkToday(
  command: readonly string[],
  habits: readonly unknown[],
): Promise<void> {
  await withNode(async (url) =>
    assert.deepEqual(await linesOf([...command, "habits"], url), [
      ...expected("scheduled"),
      ...habits,
    ])
  );
}

/** Runs it through a proxy that notes what it sends, and answers as a later release might. */
export async function checkLaterRelease(command: readonly string[]): Promise<void> {
  const sent: unknown[] = [];
  await withNode(async (url) => {
    await using proxy = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async (request) => {
        const { pathname, search } = new URL(request.url);
        const { method, headers } = request;
        const body = await request.text() || null;
        if (body !== null) sent.push(JSON.parse(body));
        const answer = await fetch(url + pathname + search, { method, headers, body });
        return Response.json(withAdditions(await answer.json()), {
          status: answer.status,
          headers: { "content-type": answer.headers.get("content-type")! },
        });
      },
    );
    const lines = await linesOf(command, `http://127.0.0.1:${proxy.addr.port}`);
    assert.deepEqual(lines, expected("new-scheduled"));
  });
  assert.deepEqual(sent[0], {
    name: "declared",
    delay: "1h",
    retry: { attempts: 2, base: 3e9, max: "50d", notOn: ["Fatal"], inherit: true },
    metadata: { from: "test" },
    sla: {},
    retention: {},
    unique: { key: "one" },
  });
  assert.deepEqual(sent.at(-1), { cron: "0 2 29 2 *", job: { name: "declared" } });
}

/** Adds fields to every object but the user's own, and gives some enums new values. */
function withAdditions(value: unknown, key = ""): unknown {
  if (value === null || ["payload", "result", "metadata", "details"].includes(key)) return value;
  if (value === "scheduled" || ["delivery", "backoff", "outcome", "kind"].includes(key)) {
    return `new-${value}`;
  }
  if (Array.isArray(value)) return value.map((item) => withAdditions(item));
  if (typeof value !== "object") return value;
  const fields = Object.entries(value).map(([name, field]) => [name, withAdditions(field, name)]);
  return {
    ...Object.fromEntries(fields),
    newText: "a",
    newNull: null,
    newList: [{}],
    newObject: { a: 1 },
  };
}

async function withNode(use: (url: string) => Promise<void>): Promise<void> {
  const keys = [{ name: "client", sha256: hashOfKey(KEY), scopes: ["read", "write", "admin"] }];
  await using workspace = await Workspace.create({ config: { security: { keys } } });
  await workspace.writeHandler("declared", HANDLER);
  await use((await workspace.start()).url);
}

async function linesOf(command: readonly string[], url: string): Promise<unknown[]> {
  const env = { ORRERY_URL: url, ORRERY_KEY: KEY, PAYLOADS: JSON.stringify(PAYLOADS) };
  const lines = (await run(command, { env })).split("\n");
  return lines.filter((line) => line.startsWith("[")).map((line) => JSON.parse(line));
}
