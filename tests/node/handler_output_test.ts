import assert from "node:assert/strict";
import { LOG_LINES_MAX } from "../../handler/attempt/log.ts";
import { withExecutor } from "../support/executor_harness.ts";
import { eventually } from "../support/eventually.ts";

/** Writes to the descriptors of its process in each way that its sandbox cannot redirect. */
const HANDLER = `
import { spawnSync } from "node:child_process";
import { writeSync } from "node:fs";
import { Worker } from "node:worker_threads";

const ways = {
  descriptor: (text) => void writeSync(1, text + "\\n"),
  child: (script) => void spawnSync("sh", ["-c", script], { stdio: "inherit" }),
  // As the transports of pino do.
  thread: (file) => new Promise((done) => new Worker(file).on("message", done)),
};
export default {
  name: "print",
  permissions: { run: true, env: true, read: true },
  run: (_ctx, [way, value]) => ways[way](value),
};`;
const THREAD = `require("node:fs").writeSync(1, "by a thread\\n");
  require("node:worker_threads").parentPort.postMessage(null);`;

Deno.test("what a handler's threads and children print reaches the node's log, bounded and without secrets", async () => {
  const dir = await Deno.makeTempDir();
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(dir, { recursive: true }) };
  await Deno.writeTextFile(`${dir}/print.js`, HANDLER);
  await Deno.writeTextFile(`${dir}/_thread.cjs`, THREAD);
  await Deno.writeTextFile(`${dir}/key`, "not-for-the-log");
  const source = { kind: "file", path: `${dir}/key` } as const;
  const secrets = { key: { source, namespaces: null, hosts: [], commands: [] } };
  await withExecutor({ handlersDir: dir, secrets }, async ({ run, printed }) => {
    const print = async (way: string, value: string, last: RegExp) => {
      assert.deepEqual(await run("print", [way, value]), { kind: "ok", result: "null" });
      await eventually(() => printed.some((line) => last.test(line)) || undefined, {
        what: `the output of the ${way}`,
      });
      return printed.splice(0);
    };
    assert.deepEqual(await print("thread", `${dir}/_thread.cjs`, /thread/), ["by a thread"]);
    assert.deepEqual(await print("child", `echo "key $(cat ${dir}/key)" >&2`, /key/), [
      "key [secret]",
    ]);
    assert.deepEqual(await print("descriptor", '{"msg":"hi","password":"hunter2"}', /hi/), [
      '{"msg":"hi","password":"[redacted]"}',
    ]);
    const flood = await print("child", "seq 100000", /lines are kept/);
    assert.ok(flood.length < 2 * LOG_LINES_MAX, `${flood.length} lines`);
  });
});
