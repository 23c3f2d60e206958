/** Jobs of different handlers that have the same key. */
import assert from "node:assert/strict";
import { commandNode } from "../support/command_node.ts";
import { virtualNode } from "../support/virtual_node.ts";

Deno.test("every way to submit warns when another handler's job has the key", async () => {
  const { ask } = virtualNode("2027-01-10T12:00:00Z");
  const said = async (line: string, body?: unknown) => JSON.stringify(await ask(line, body));
  const holder = { name: "work", delay: "1h", unique: { key: "7", onConflict: "keep" } };
  const job = { ...holder, name: "other" };
  await ask("POST /job", holder);
  assert.doesNotMatch(await said("POST /job", holder), /warnings/);
  for (
    const [path, body] of Object.entries({
      job,
      jobs: [job],
      "jobs/batch": { submissions: [{ job }] },
    })
  ) {
    assert.match(await said(`POST /${path}`, body), /work runs instead of other/, path);
  }
  const debounce = { key: "7", wait: "1h" };
  const { id } = await ask("POST /job", { name: "work", debounce });
  assert.match(await said("POST /job", { name: "other", debounce }), /other runs instead of work/);
  assert.match(await said(`GET /job/${id}/logs`), /was a job of work, until one of other/);
});

Deno.test("a handler's submission gets that warning in its job's log", async () => {
  const unique = { key: "7" };
  const { client, pass, log } = commandNode({
    main: (ctx) => ctx.submit("mail", null, { unique }),
  });
  await client.submit("print", null, { unique, delay: "1h" });
  const { id } = await client.submit("main", null);
  await pass("1m");
  assert.match(`${await log(id)}`, /was not created.*print runs instead of mail/);
});
