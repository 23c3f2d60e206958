import assert from "node:assert/strict";
import { carriesMark, MARK_VARIABLE, reapMarked } from "./process_mark.ts";
import { IS_LINUX } from "../../tools/programs.ts";

const marks = new Set(["one", "two"]);

Deno.test("carriesMark() finds each of the marks, wherever it stands", () => {
  assert.ok(carriesMark("ORRERY_MARK=one\0", marks));
  assert.ok(carriesMark("PATH=/bin\0ORRERY_MARK=two\0HOME=/", marks));
});

Deno.test("carriesMark() only matches whole entries: a similar one belongs to another process", () => {
  for (
    const environ of [
      "",
      "ORRERY_MARK=three\0",
      "ORRERY_MARK=one-more\0",
      "NOTE=ORRERY_MARK=one\0",
      "MY_ORRERY_MARK=one\0",
      "ORRERY_MARK=\0one\0",
    ]
  ) assert.equal(carriesMark(environ, marks), false, environ);
});

Deno.test("reapMarked() kills the processes that carry one of the marks, and no others", {
  ignore: !IS_LINUX,
}, async () => {
  /** Waits for the process's first output: until it runs, /proc may not show its environment. */
  const start = async (mark: string) => {
    const env = { [MARK_VARIABLE]: mark };
    const child = new Deno.Command("cat", { env, stdin: "piped", stdout: "piped" }).spawn();
    const input = child.stdin.getWriter();
    await input.write(Uint8Array.of(1));
    for await (const _ of child.stdout) break;
    return { pid: child.pid, status: child.status.finally(() => input.close()) };
  };
  const mark = crypto.randomUUID();
  const [marked, similar] = [await start(mark), await start(`${mark}-other`)];
  await reapMarked(new Set());
  await reapMarked(new Set([crypto.randomUUID()]));
  await reapMarked(new Set([mark]));
  // The signal that ends a process tells who ended it.
  for (const { pid } of [marked, similar]) {
    try {
      Deno.kill(pid, "SIGTERM");
    } catch {
      // It has been killed.
    }
  }
  const ends = await Promise.all([marked.status, similar.status]);
  assert.deepEqual(ends.map(({ signal }) => signal), ["SIGKILL", "SIGTERM"]);
});
