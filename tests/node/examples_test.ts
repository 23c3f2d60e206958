/** The README's first command, and the request that it suggests. */
import assert from "node:assert/strict";
import manifest from "../../deno.json" with { type: "json" };
import { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { ROOT } from "../support/node_process.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("deno task examples runs jobs, a schedule and a workflow, and prints the dashboard's address", async () => {
  assert.match(await Deno.readTextFile(`${ROOT}README.md`), /^npx -y deno@\S+ task examples$/m);
  await using workspace = await Workspace.create();
  const flags = ["--http", "127.0.0.1:0", "--store", `sqlite:${workspace.path("orrery.db")}`];
  await using node = new Deno.Command(Deno.execPath(), {
    args: [...manifest.tasks.examples.split(" ").slice(1), ...flags],
    cwd: ROOT,
    stdin: "null",
    stdout: "piped",
  }).spawn();
  let printed = "";
  void (async () => {
    for await (const part of node.stdout.pipeThrough(new TextDecoderStream())) printed += part;
  })();
  const [, url = "", approval = ""] = await eventually(
    () => /The dashboard is at (\S+)\n[^]*curl -X POST (\S+)\n/.exec(printed) ?? undefined,
    { what: () => `the address in\n${printed}` },
  );
  assert.match(await (await fetch(url)).text(), /<title>Orrery/);
  const client = new Client(() => url);
  await client.complete([
    ...await client.list("name=import-rows"),
    ...await client.list("name=fail"),
  ]);

  const [waiting] = await eventually(async () => {
    const jobs = await client.list("name=fulfil-order&state=scheduled");
    return jobs.length === 1 ? jobs : undefined;
  }, { what: "the order that waits" });
  const answer = await fetch(approval, { method: "POST" });
  assert.equal(answer.status, 202, await answer.text());
  const { result } = await client.reach(waiting!.id, "completed");
  assert.equal((result as { parcel: string }).parcel, "parcel-c-2");

  await client.send("/schedule/greeting/trigger");
  const [greeting] = await client.complete(await client.list("scheduleId=greeting"));
  assert.deepEqual(greeting?.result, { greeting: "Hello, schedule!" });
});
