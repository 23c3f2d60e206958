/** A worker of 0.9.0 doesn't hand back a signal for a key that a wait took and nobody awaited, so the node says so. */
import { commandOf, LANGUAGES } from "../sdk/conformance/languages.ts";
import { Scene } from "../sdk/conformance/scene.ts";
import { signal, sleep } from "../sdk/conformance/wait_cases.ts";
import { eventually } from "../support/eventually.ts";
import { startsRelease } from "../support/live_releases.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("the node's log names the job whose signal a worker of 0.9.0 keeps", {
  ignore: !await startsRelease("0.9.0"),
}, async (test) => {
  const folder = await folderOfRelease("0.9.0");
  await using workspace = await Workspace.create();
  const { node } = await workspace.serve();
  for (const language of LANGUAGES) {
    await test.step(language.name, async () => {
      const command = await commandOf(language, folder);
      const stage = { nodes: [node.url], settings: language.settings, command };
      await using scene = new Scene(stage, language.name);
      const actions = [
        signal("add"),
        { ...signal("add", { name: "left" }), op: "start" },
        sleep(1),
      ];
      const { jobs: [{ id }] } = await scene.api<{ jobs: [{ id: string }] }>(
        "POST",
        "/jobs",
        [1, 2].map((body) => ({
          name: scene.name("script"),
          queue: scene.queue,
          payload: { do: actions },
          retention: { completed: 0 },
          unique: { key: scene.queue },
          signal: { name: "add", body },
        })),
      );
      await scene.worker();
      await eventually(
        () =>
          Promise.resolve(
            node.lines.find((line) =>
              line["event"] === "job.signals-unread" && line["job"] === id &&
              JSON.stringify(line).includes("Upgrade the worker")
            ),
          ),
        { what: `a warning about ${id}` },
      );
    });
  }
});
