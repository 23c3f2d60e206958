/** What is shown of answers that a test's node needs minutes to give an observer. */
import assert from "node:assert/strict";
import { execute } from "./execute.ts";
import { fakeWorld } from "./testing/fake_world.ts";

async function shown(line: string, answer: object): Promise<string> {
  const { world, printed } = fakeWorld({ fetch: () => Promise.resolve(Response.json(answer)) });
  assert.equal(await execute(line.split(" "), world, { version: "1" }), 0);
  return printed.join("\n");
}

Deno.test("a blocked schedule is named, without the advice that is hidden", async () => {
  const problems = [{
    kind: "blocked",
    since: "2027-01-11T02:00:00Z",
    message: "(message hidden)",
  }];
  const nightly = {
    id: "nightly",
    state: "active",
    cron: "0 2 * * *",
    problems,
    valuesHidden: true,
  };
  assert.match(
    await shown("schedules --problems", { schedules: [nightly], cursor: null }),
    /\n\nnightly has been blocked since 2027-01-11T02:00:00Z: \(message hidden\)$/,
  );
});

Deno.test("a node that doesn't know the scope observe is named as the cause of its refusal", async () => {
  const detail = "this request needs the scope read, which the key does not have";
  const refusal = { type: "urn:orrery:problem:forbidden", title: "Forbidden", status: 403, detail };
  for (const scopes of [[], ["write"]]) {
    const { world, complaints } = fakeWorld({
      fetch: (url) =>
        Promise.resolve(
          String(url).endsWith("/me")
            ? Response.json({ scopes })
            : Response.json(refusal, { status: 403 }),
        ),
    });
    assert.equal(await execute(["get", "a"], world, { version: "1" }), 1);
    assert.equal(complaints.join().includes("older than 0.10.0"), scopes.length === 0);
  }
});

Deno.test("a job's card has no mark in its retry rules, of which nothing is hidden", async () => {
  const job = { id: "a", retry: { attempts: 3, valuesHidden: true }, valuesHidden: true };
  assert.match(await shown("get a", job), /retry +\{"attempts":3\}/);
});
