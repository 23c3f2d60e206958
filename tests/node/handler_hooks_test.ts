/**
 * Files with several handlers, and their `onStart` and `onStop`.
 * @module
 */
import assert from "node:assert/strict";
import { allLoaded, withExecutor } from "../support/executor_harness.ts";
import { eventually } from "../support/eventually.ts";

/** A file whose hooks append to the file `notes`, with two handlers. */
const hooked = (isolation: string, notes: string, version: number) =>
  `import { defineJob } from "orrery";
   const id = crypto.randomUUID();
   const note = (what) => Deno.writeTextFile(${
    JSON.stringify(notes)
  }, \`${isolation}${version} \${what} \${id}\\n\`, { append: true });
   let state = "loaded";
   export async function onStart() { await note("start"); state = "started"; }
   export async function onStop() { await note("stop"); }
   const common = { isolation: "${isolation}", permissions: { write: true }, run: () => state + ${version} };
   export const one = defineJob({ ...common, name: "${isolation}.one" });
   export const two = defineJob({ ...common, name: "${isolation}.two" });
   export const unmarked = { name: "unmarked", run() {} };`;

const OTHERS = {
  "list.ts":
    `export default ["a", "b"].map((name) => ({ name, permissions: { write: true }, run: () => name }));`,
  "failing.ts": `let tries = 0;
    export function onStart() { console.log("connecting"); if (++tries < 3) throw new Error("no database"); }
    export function onStop() { throw new Error("not flushed"); }
    export default { name: "failing", permissions: { write: true }, run: () => tries };`,
};

Deno.test("a file has several handlers, and hooks that run when its sandboxes start and end", async () => {
  const dir = await Deno.makeTempDir();
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(dir, { recursive: true }) };
  const notes = `${dir}/notes.txt`;
  const save = (version: number) => {
    for (const kind of ["worker", "inline"]) {
      Deno.writeTextFileSync(`${dir}/${kind}.ts`, hooked(kind, notes, version));
    }
  };
  /** The versions of the files that were started and not stopped. Each start has one stop at most. */
  const open = () => {
    const started = new Map<string, string>();
    for (const line of Deno.readTextFileSync(notes).trim().split("\n")) {
      const [version = "", what, id = ""] = line.split(" ");
      assert.equal(started.has(id), what === "stop", line);
      if (!started.delete(id)) started.set(id, version);
    }
    return [...new Set(started.values())].sort();
  };
  save(1);
  for (const [file, text] of Object.entries(OTHERS)) Deno.writeTextFileSync(`${dir}/${file}`, text);
  let failures: readonly string[] = [];
  await withExecutor(
    { handlersDir: dir },
    async ({ executor, run, problems, printed, failedHooks }) => {
      failures = failedHooks;
      const resultsOf = (...names: string[]) =>
        Promise.all(names.map(async (name) => {
          const outcome = await run(name, null);
          return outcome.kind === "ok" ? JSON.parse(outcome.result) : outcome.kind;
        }));
      assert.deepEqual(problems, []);
      assert.deepEqual(await resultsOf("a", "b", "unmarked"), ["a", "b", "unknown-handler"]);
      const names = ["worker.one", "worker.two", "inline.one", "inline.two"];
      assert.deepEqual(await resultsOf(...names), names.map(() => "started1"));
      assert.deepEqual(open(), ["inline1", "worker1"]);

      // A failed start fails jobs with its error, and is tried again for each.
      const outcome = await run("failing", null);
      assert.equal(outcome.kind === "error" && outcome.error.message, "no database");
      await eventually(async () => (await resultsOf("failing"))[0] === 3 || undefined, {
        what: "a start",
      });
      assert.match(
        failures[0] ?? "",
        /failing\.ts onStart Error: no database\n +at .*failing\.ts:2:/,
      );
      await eventually(() => printed.includes("connecting") || undefined, { what: "its output" });

      // All files of a sandbox change, so that it ends.
      save(2);
      for (const file of Object.keys(OTHERS)) Deno.removeSync(`${dir}/${file}`);
      await allLoaded(executor);
      assert.deepEqual(await resultsOf(...names), names.map(() => "started2"));
      await eventually(() => open().join() === "inline2,worker2" || undefined, {
        what: "the stops",
      });
    },
  );
  assert.deepEqual(open(), []);
  assert.match(failures.at(-1) ?? "", /failing\.ts onStop Error: not flushed/);
});
