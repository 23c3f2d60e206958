/** A worker of 0.9.0 doesn't hand back a signal for a key that a wait took and nobody awaited, so the node says so. */
import { pathToFileURL } from "node:url";
import type { HandlerContext } from "../../mod.ts";
import type * as Library from "../../sdk/typescript/worker.ts";
import { commandOf, LANGUAGES } from "../sdk/conformance/languages.ts";
import { Scene } from "../sdk/conformance/scene.ts";
import { signal, sleep } from "../sdk/conformance/wait_cases.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

async function careless(ctx: HandlerContext): Promise<void> {
  await ctx.waitFor("add");
  void ctx.waitFor("add");
  await ctx.sleep(1);
}

Deno.test("the node's log names the job whose signal a worker of 0.9.0 keeps", {
  ignore: !await startsRelease("0.9.0"),
}, async (test) => {
  const folder = await folderOfRelease("0.9.0");
  await using workspace = await Workspace.create();
  const { node, client } = await workspace.serve();
  /** Sends two signals, and returns a function that waits for the warning. */
  const send = async (job: { name: string; queue?: string; payload?: unknown }) => {
    const json = [1, 2].map((body) => ({
      ...job,
      retention: { completed: 0 },
      unique: { key: job.name },
      signal: { name: "add", body },
    }));
    const { body: { jobs: [{ id }] } } = await client.send<{ jobs: [{ id: string }] }>("/jobs", {
      json,
    });
    return () =>
      node.line(
        (line) =>
          line["event"] === "job.signals-unread" && line["job"] === id &&
          /Upgrade the worker/.test(`${line.message}`),
        { what: `a warning about ${id}` },
      );
  };

  await test.step("TypeScript", async () => {
    const { createWorker }: typeof Library = await import(
      pathToFileURL(`${folder}/sdk/typescript/worker.ts`).href
    );
    const warned = await send({ name: "careless" });
    const worker = createWorker({ url: node.url, handlers: [{ name: "careless", run: careless }] });
    await worker.start();
    await warned().finally(() => worker.stop());
  });

  // The other programs of that release await such a wait in the background.
  for (const language of LANGUAGES.filter(({ name }) => name === "python" || name === "go")) {
    await test.step(language.name, async () => {
      const command = await commandOf(language, folder);
      const stage = { nodes: [node.url], settings: language.settings, command };
      await using scene = new Scene(stage, language.name);
      const payload = { do: [signal("add"), { ...signal("add"), op: "start" }, sleep(1)] };
      const warned = await send({ name: scene.name("script"), queue: scene.queue, payload });
      await scene.worker();
      await warned();
    });
  }
});
