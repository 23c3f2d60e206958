import assert from "node:assert/strict";
import type { Values } from "../command.ts";
import { QUEUES_COMMAND } from "./queue_command.ts";

const request = (values: Values) => QUEUES_COMMAND.request([], values, undefined!);

Deno.test("queues --pause and --resume are for all queues, or for those of --namespace", async () => {
  const pause = await request({ pause: true });
  assert.deepEqual([pause.method, pause.path, pause.body], ["POST", "/queues/pause", "{}"]);
  const resume = await request({ resume: true, namespace: "acme" });
  assert.deepEqual([resume.path, resume.body], ["/queues/resume", '{"namespace":"acme"}']);
  assert.throws(() => request({ namespace: "acme" }), /needs --pause/);
});
