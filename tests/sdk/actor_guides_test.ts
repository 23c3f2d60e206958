/** Runs the actors of the three manuals on a real node. Their time-outs are shortened, and nothing else. */
import assert from "node:assert/strict";
import type { AnyJob } from "../../handler/define.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { eventually } from "../support/eventually.ts";
import { ManualExamples, moduleUrl } from "../support/manual_examples.ts";
import { runScript } from "../support/manual_shell.ts";
import { Workspace } from "../support/workspace.ts";
import { GO, ignoredWithout, PYTHON, run } from "./conformance/languages.ts";

/** More than one run of the handlers takes before it continues as new. */
const READINGS = 105;

function shortened(code: string, long: string, short: string): string {
  assert.ok(code.includes(long), `the example has no ${long}`);
  return code.replace(long, short);
}

Deno.test("the cart gets signals from all its senders, and its successor one that comes as it ends", async () => {
  await using workspace = await Workspace.create();
  const node = await workspace.start();
  const manual = new ManualExamples("actors.md", node.url);
  const client = createClient({ url: node.url });
  const events: string[] = [];
  const mayRemind = Promise.withResolvers<void>();
  const shop = {
    save: (user: string, { product, quantity }: { product: string; quantity: number }) =>
      void events.push(`${user} ${product} ${quantity}`),
    remind: (user: string) => (events.push(`remind ${user}`), mayRemind.promise),
  };
  const code = shortened(manual.block('"remind"'), '"30m"', '"10ms"');
  const { cart, change } = await import(moduleUrl(code, { scope: { shop } }));
  const send = () => manual.import("quantity: 2", { scope: { client, cart, change, user: "ann" } });
  await send();
  await runScript(manual.block("orrery submit"), { url: node.url, fetch });
  const soldOut: AnyJob = {
    name: "all-sold-out",
    run: await manual.run("of products", { client, cart, change }),
  };
  const inFolder = manual.block("permissions:").replaceAll(
    "127.0.0.1:8080",
    new URL(node.url).host,
  );
  await workspace.writeHandler("sold-out", inFolder);
  const reloaded = await fetch(`${node.url}/handlers/reload`, { method: "POST" });
  assert.ok(reloaded.ok, await reloaded.text());
  const worker = createWorker({ url: node.url, handlers: [cart, soldOut] });
  await worker.start();
  try {
    await eventually(() => events.includes("remind ann") || undefined, { what: "the reminder" });
    const first = (await client.findUnique("cart:ann"))!;
    await (await client.submit("all-sold-out", { user: "ann", products: ["jam", "oil"] })).result();
    await (await client.submit("sold-out", { user: "ann", product: "rye" })).result();
    assert.equal((await client.job(first.id).timeline()).signals.length, 3);
    mayRemind.resolve();
    await eventually(() => events.length === 8 || undefined, { what: () => `${events}` });
    assert.deepEqual(events, [
      ...["ann tea 2", "ann jam 1", "ann tea 0", "remind ann"],
      ...["ann jam 0", "ann oil 0", "ann rye 0", "remind ann"],
    ]);
    assert.ok((await client.job(first.id).get()).signals?.successor);
  } finally {
    mayRemind.resolve();
    await worker.stop();
  }
  manual.assertAllUsed();
});

/** The program sends its readings before its worker starts, and ends with the device's job. */
async function assertReadings(
  runProgram: (workspace: Workspace, env: Record<string, string>) => Promise<string>,
): Promise<void> {
  await using workspace = await Workspace.create();
  const node = await workspace.start();
  const output = await runProgram(workspace, { ORRERY_URL: node.url });
  const readings = Array.from({ length: READINGS }, (_, reading) => `d-1 ${reading}`);
  assert.deepEqual(output.trim().split("\n"), [...readings, "offline d-1"]);
}

Deno.test("the device in Python", ignoredWithout("python"), () =>
  assertReadings((_, env) => {
    const manual = new ManualExamples("python/actors.md");
    const program = `
import orrery

store_reading = print
def report_offline(serial): print("offline", serial)

${shortened(manual.block("def device"), '"10m"', '"10ms"')}
client, serial = orrery.Client(), "d-1"
for reading in range(${READINGS}):
    job = ${manual.block("client.submit(")}
with orrery.Worker([device]):
    client.job(job.id).result()
`;
    manual.assertAllUsed();
    return run(["python3", "-c", program], { env: { ...env, PYTHONPATH: `${PYTHON}/src` } });
  }));

Deno.test("the device in Go", ignoredWithout("go"), () =>
  assertReadings(async (workspace, env) => {
    const manual = new ManualExamples("go/actors.md");
    const source = workspace.path("main.go");
    const program = `package main

import ("context"; "errors"; "fmt"; "os"; "time"; "orrery")

type Reading int

func storeReading(_ context.Context, serial string, reading Reading) error { fmt.Println(serial, reading); return nil }
func reportOffline(_ context.Context, serial string) error { fmt.Println("offline", serial); return nil }
func check(err error) { if err != nil { panic(err) } }

${shortened(manual.block("func watch"), "time.Minute", "time.Millisecond")}
func main() {
	ctx, serial := context.Background(), "d-1"
	client, err := orrery.NewClient(orrery.ClientOptions{URL: os.Getenv("ORRERY_URL")})
	check(err)
	for reading := range ${READINGS} {
		${manual.block("device.Submit(")}
		check(err)
	}
	job, err := client.FindUnique(ctx, "device:"+serial, "")
	check(err)
	worker, err := orrery.NewWorker(client, orrery.WorkerOptions{Handlers: []orrery.Handler{device.Handle(watch)}})
	check(err)
	check(worker.Start(ctx))
	_, err = device.Job(client, job.ID).Result(ctx)
	check(err)
	check(worker.Stop(ctx))
}
`;
    manual.assertAllUsed();
    await Deno.writeTextFile(source, program);
    return await run(["go", "run", source], { cwd: GO, env });
  }));
