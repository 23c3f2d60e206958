/**
 * A node as users start it: by `deno task node`, in a terminal. One request to stop counts once, however many copies of
 * its signal arrive. `ORRERY_TESTS=long`: each way 20 times.
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { COPIES_WITHIN_MS } from "../../node/signals/signals.ts";
import { Client } from "../support/client.ts";
import { HANGS_AFTER_MS, pause } from "../support/eventually.ts";
import { LONG } from "../support/test_length.ts";
import { Terminal } from "../support/terminal.ts";
import { Workspace } from "../support/workspace.ts";
import { IS_LINUX } from "../../tools/programs.ts";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
const TIMES = LONG ? 20 : 1;
const AT_ONCE = 6;

/** npm's package of this Deno. */
const NPM_DENO = `deno@${Deno.version.deno}`;

interface Started {
  readonly terminal: Terminal;
  /** The process of the node itself, from its ready line. */
  readonly pid: number;
}

/** The ways to ask a node to stop, once. */
const WAYS: Readonly<Record<string, (started: Started) => unknown>> = {
  "Ctrl-C": ({ terminal }) => terminal.press("\x03"),
  "SIGTERM to the process": ({ pid }) => Deno.kill(pid, "SIGTERM"),
  "SIGTERM to its group": ({ pid }) => Deno.kill(-groupOf(pid), "SIGTERM"),
};

/** The process group of `pid`: the terminal's command and everything that it started. */
function groupOf(pid: number): number {
  const stat = Deno.readTextFileSync(`/proc/${pid}/stat`);
  return Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[2]);
}

/** The arguments for the README's commands, for a node of its own in `workspace`. */
function flagsOf(workspace: Workspace): string {
  return `task node --config ${workspace.path("cluster.json")} --http 127.0.0.1:0 ` +
    `--handlers ${workspace.path("handlers")} --store sqlite:${workspace.path("orrery.db")}`;
}

/** A workspace with the handler `gated`, whose jobs run until the gate `end` is open. */
async function gatedWorkspace(): Promise<Workspace> {
  const workspace = await Workspace.create();
  await workspace.writeHandler(
    "gated",
    `export default { name: "gated", isolation: "inline", async run(ctx) {
      await ctx.progress(1);
      while (!await Deno.stat("${workspace.path("gates/end")}").catch(() => false)) {
        await new Promise((resume) => setTimeout(resume, 50));
      }
    } };`,
  );
  return workspace;
}

/** Waits for the node, stops it while a job runs, and returns the job's end. */
async function jobAtStop(
  workspace: Workspace,
  terminal: Terminal,
  stop: (pid: number) => unknown,
): Promise<string | undefined> {
  const [, url = "", pid] = await terminal.shown(
    /"node\.ready","http":"([^"]+)".*"process\.pid":(\d+)/,
  );
  const client = new Client(() => url);
  const { id } = await client.submit({ name: "gated" });
  await client.until(id, ({ progress }) => progress === 1, { what: "has begun" });
  const events = await fetch(`${url}/job/${id}/events`);
  await stop(Number(pid));
  await terminal.shown(/"node\.draining"/);
  await pause(COPIES_WITHIN_MS); // The job runs for as long as copies of the signal may arrive.
  await workspace.open("end");
  return /"state":"(completed|failed|retrying|pending)"/.exec(await events.text())?.[1];
}

/** The end of a node and its job after a stop by `way`. */
async function stopped(way: string): Promise<string> {
  await using workspace = await gatedWorkspace();
  await using terminal = Terminal.run(`${Deno.execPath()} ${flagsOf(workspace)}`, ROOT);
  const end = await jobAtStop(workspace, terminal, (pid) => WAYS[way]?.({ terminal, pid }));
  return `${way}: exit code ${await terminal.exit()}, the job is ${end}`;
}

Deno.test({
  name: "one Ctrl-C, one SIGTERM to a node or to its group lets the running job end, then exit 0",
  ignore: !IS_LINUX,
  fn: async () => {
    const waiting = Array.from({ length: TIMES }, () => Object.keys(WAYS)).flat();
    const expected = waiting.map((way) => `${way}: exit code 0, the job is completed`);
    const ends: string[] = [];
    const lane = async () => {
      for (let way = waiting.shift(); way; way = waiting.shift()) ends.push(await stopped(way));
    };
    await Promise.all(Array.from({ length: AT_ONCE }, lane));
    console.log(`${ends.filter((end) => expected.includes(end)).length} of ${expected.length}`);
    assert.deepEqual(ends.sort(), expected.sort());
  },
});

/** Whether npx has this Deno, or can download it. */
async function hasNpx(): Promise<boolean> {
  const npx = new Deno.Command("npx", { args: ["-y", NPM_DENO, "--version"], stdin: "null" });
  return await npx.output().then(({ success }) => success, () => false);
}

/** Ends the command that started a node in the background by `signal`, and waits until the node has stopped by itself. */
async function endWrapper(command: string, signal: Deno.Signal): Promise<void> {
  await using workspace = await gatedWorkspace();
  const script = `${command} ${
    flagsOf(workspace)
  } & echo "started $!"; wait; echo "wrapper ended"; sleep ${HANGS_AFTER_MS / 1_000}`;
  await using terminal = Terminal.run(`sh -c '${script}'`, ROOT);
  const [, started] = await terminal.shown(/started (\d+)/);
  const [first] = await terminal.shown(/"node\.ready"|wrapper ended/);
  if (first === "wrapper ended" && command.startsWith("npx") && !await hasNpx()) return;
  const end = await jobAtStop(workspace, terminal, () => Deno.kill(Number(started), signal));
  assert.equal(end, "completed");
  await terminal.shown(/"node\.stopped"/);
}

Deno.test({
  name: "a node in the background stops, its job ended, when `npx` or `deno task` is killed",
  ignore: !IS_LINUX,
  fn: async () => {
    await Promise.all([
      endWrapper(Deno.execPath(), "SIGKILL"),
      endWrapper(`npx -y ${NPM_DENO}`, "SIGTERM"),
    ]);
  },
});
