/**
 * Packages: tests that widely used npm packages do their main work in a handler, and in plain Deno for comparison.
 *
 *     deno run -A bench/packages/main.ts [--project DIR] [name …]
 *
 * Prints the results behind docs/reference/sandboxes.md. It installs the packages into a temporary folder, or takes `DIR`, where
 * they are installed already. Servers are this machine's own; nothing is sent to any other.
 * @module
 */
import { parseArgs } from "node:util";
import { allLoaded, withExecutor } from "../../tests/support/executor_harness.ts";
import { installHandlers, listHandlers } from "./project.ts";
import { startServers } from "./servers.ts";

/** The result of one handler. */
interface Outcome {
  readonly result?: unknown;
  readonly error?: string;
}

/** Everything except the network beyond this machine. */
const PERMISSIONS = ["read", "write", "env", "sys", "ffi", "run"].map((kind) => `--allow-${kind}`);
const NETWORK = "--allow-net=127.0.0.1,localhost";

async function runPlain(project: string, file: string, payload: unknown): Promise<Outcome> {
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "--no-prompt", ...PERMISSIONS, NETWORK]
      .concat([`${project}/_plain.ts`, `${project}/${file}`, JSON.stringify(payload)]),
    cwd: project,
  }).output();
  const decoder = new TextDecoder();
  const last = decoder.decode(stdout).trim().split("\n").at(-1) ?? "";
  return last.startsWith("{") ? JSON.parse(last) : { error: decoder.decode(stderr).trim() };
}

const { values, positionals } = parseArgs({
  args: Deno.args,
  options: { project: { type: "string" } },
  allowPositionals: true,
});
const project = values.project ?? await installHandlers();
const handlers = listHandlers(project)
  .filter(({ name }) => positionals.length === 0 || positionals.includes(name));
const { addresses, stop } = await startServers(`file://${project}/node_modules/bson/lib/bson.mjs`);
let failed = 0;
console.log("| package | version | what was done | permissions | works |");
console.log("| --- | --- | --- | --- | --- |");
await withExecutor({ handlersDir: project, heapMiB: 512 }, async ({ executor, run }) => {
  await allLoaded(executor);
  const { problems } = executor.status();
  for (const { name, file, specifier, version, what, needs } of handlers) {
    const plain = await runPlain(project, file, addresses);
    const outcome = await run(name, addresses, { timeoutMs: 30_000 });
    const problem = problems.find((one) => one.file === file)?.problem;
    const error = problem ?? (outcome.kind === "error" ? outcome.error.message : outcome.kind);
    const same = outcome.kind === "ok" && outcome.result === JSON.stringify(plain.result);
    if (!same && plain.error === undefined) failed++;
    const works = same ? "yes" : plain.error ? `nor in plain Deno: ${plain.error}` : `no: ${error}`;
    const cells = [specifier, version, what, needs, works];
    console.log(
      `| ${cells.map((cell) => cell.split("\n")[0]?.replaceAll("|", "\\|")).join(" | ")} |`,
    );
  }
});
await stop();
if (values.project === undefined) await Deno.remove(project, { recursive: true });
Deno.exit(failed > 0 ? 1 : 0);
