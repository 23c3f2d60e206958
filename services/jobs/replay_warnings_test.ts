import assert from "node:assert/strict";
import { REPLAY_WARNING } from "../../actors/job/attempt/error.ts";
import type { WarningSource } from "../../dispatch/attempts_driver.ts";
import { Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { ReplayWarnings } from "./replay_warnings.ts";

const SOURCE: WarningSource = { handler: "pay", queue: "shop", jobId: "j", isRemote: false };

function setup() {
  const logged: string[] = [];
  const warnings = new ReplayWarnings({
    clock: { wallMs: () => 0 },
    nodes: new Nodes("a" as InstanceId),
    log: (_level, message, fields) => void logged.push(`${fields?.["handler"]} ${message}`),
  });
  const note = (text: string, source: Partial<WarningSource> = {}) =>
    warnings.note(REPLAY_WARNING + text, { ...SOURCE, ...source });
  const texts = async (namespaces: string[] | null = null) =>
    (await warnings.list(namespaces)).map(({ text }) => text);
  return { logged, note, texts };
}

Deno.test("the node logs a warning once for each of its own handlers, and none of a worker's", () => {
  const { logged, note } = setup();
  note("a");
  note("a", { jobId: "k", queue: "other" });
  note("a", { handler: "ship" });
  note("b", { isRemote: true });
  assert.deepEqual(logged, ["pay ReplayWarning: a", "ship ReplayWarning: a"]);
});

Deno.test("a handler with ever new warnings floods no log, and displaces only those of its queue", async () => {
  const { logged, note, texts } = setup();
  note("rare", { queue: "team.mail" });
  for (let at = 0; at < 1_000; at++) note(`${at}`);
  assert.equal(logged.length, 100);
  assert.deepEqual(await texts(["shop"]), Array.from({ length: 10 }, (_, at) => `${999 - at}`));
  assert.deepEqual(await texts(["team"]), ["rare"]);
});

Deno.test("the number and the length of all warnings are bounded", async () => {
  const { note, texts } = setup();
  for (let at = 0; at < 600; at++) note(`${at}`.padEnd(4_000), { queue: `queue-${at}` });
  const all = await texts();
  assert.deepEqual([all.length, all.at(-1)], [500, "100".padEnd(1_000)]);
});
