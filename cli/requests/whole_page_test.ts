import assert from "node:assert/strict";
import { execute } from "../execute.ts";
import { fakeWorld } from "../testing/fake_world.ts";

/** Lists the jobs of a node that has `stored`, and that takes the limits of the API. */
async function list(limit: string, { stored = 1_300, pageMax = 500, payload = "" } = {}) {
  const limits: (string | null)[] = [];
  const { world, printed, complaints } = fakeWorld({
    fetch(input) {
      const query = new URL(String(input)).searchParams;
      limits.push(query.get("limit"));
      const [from, asked] = [Number(query.get("cursor")), Number(query.get("limit"))];
      if (!(Number.isInteger(asked) && asked >= 1 && asked <= 500)) {
        return Promise.resolve(Response.json({ title: "Invalid", status: 400 }, { status: 400 }));
      }
      const to = Math.min(stored, from + Math.min(asked, pageMax));
      const jobs = Array.from({ length: to - from }, (_, at) => ({ id: from + at, payload }));
      return Promise.resolve(Response.json({ jobs, cursor: to < stored ? `${to}` : null }));
    },
  });
  const code = await execute(["list", "--json", "--limit", limit], world, { version: "1" });
  const { jobs = [], cursor } = JSON.parse(printed[0] ?? "{}");
  assert.ok(jobs.every(({ id }: { id: number }, at: number) => id === at));
  return { code, count: jobs.length, cursor, limits, complaints };
}

Deno.test("one command lists more jobs than a page of the API has", async () => {
  assert.deepEqual(await list("1100"), {
    code: 0,
    count: 1_100,
    cursor: "1100",
    limits: ["500", "500", "100"],
    complaints: [],
  });
  const all = await list("1000000");
  assert.deepEqual([all.code, all.count, all.cursor], [0, 1_300, null]);
});

Deno.test("a limit that is no count is still refused", async () => {
  for (const limit of ["0", "many", "600.5"]) assert.equal((await list(limit)).code, 1);
});

Deno.test("a list that is too large for one output fails, and says how to go on", async () => {
  const { code, count, cursor, complaints } = await list("500", {
    pageMax: 16,
    payload: "x".repeat(2 ** 20),
  });
  assert.deepEqual([code, count, cursor], [1, 128, "128"]);
  assert.match(complaints.join(), /stopped after 128 jobs.* add --cursor 128$/);
});
