import assert from "node:assert/strict";
import { eventually } from "../support/eventually.ts";
import { findProcesses, isAlive } from "../support/processes.ts";
import { nodeSuite } from "../support/suite.ts";
import { Workspace } from "../support/workspace.ts";
import { IS_LINUX } from "../../tools/programs.ts";

const config = { executors: { command: { allow: ["/bin/sh"] } } };
/** Processes started by one job below: in its group, in the background, and on Linux in a session of its own. */
const PROCESSES = 3;

/** A job whose programs sleep for `seconds`, which identifies them. */
function sleeping(seconds: number) {
  const script = `${
    IS_LINUX ? "setsid" : ""
  } sleep ${seconds} & sleep ${seconds} & sleep ${seconds}; true`;
  return { name: "command", payload: { argv: ["/bin/sh", "-c", script] } };
}

/** A duration that no other process sleeps for. */
function anySeconds(): number {
  return 100_000 + Math.floor(Math.random() * 1_000_000);
}

function sleepers(seconds: number): Promise<number[]> {
  return findProcesses(({ command }) => command === `sleep ${seconds}`);
}

function running(seconds: number): Promise<true> {
  return eventually(async () => {
    const found = await sleepers(seconds);
    return found.length === PROCESSES || undefined;
  }, { what: `${PROCESSES} processes that sleep for ${seconds}` });
}

/** Resolves when none is left; kills remaining ones, so that a failing test leaves nothing behind. */
async function gone(seconds: number): Promise<void> {
  try {
    await eventually(async () => {
      const left = await sleepers(seconds);
      return left.length === 0 || undefined;
    }, { what: `the end of what sleeps for ${seconds}` });
  } finally {
    for (const pid of await sleepers(seconds)) Deno.kill(pid, "SIGKILL");
  }
}

Deno.test("kill -9 of the node ends the programs of its command jobs, wherever they went", async () => {
  await using workspace = await Workspace.create({ config });
  const { node, client } = await workspace.serve();
  const seconds = anySeconds();
  await client.submit(sleeping(seconds));
  await running(seconds);
  await node.end("SIGKILL");
  await gone(seconds);
});

Deno.test("kill -9 of the process reaper first, and then of the node, leaves nothing either (builtin.WD2)", async () => {
  await using workspace = await Workspace.create({ config });
  const { node, client } = await workspace.serve();
  const seconds = anySeconds();
  await client.submit(sleeping(seconds));
  await running(seconds);
  const reaperPid = async () => {
    const [pid] = await findProcesses(({ parent, command }) =>
      parent === node.pid && command.includes("process_reaper_main.ts")
    );
    return pid;
  };
  const first = await reaperPid();
  if (first !== undefined) Deno.kill(first, "SIGKILL");
  const second = await eventually(async () => {
    const pid = await reaperPid();
    return pid === first ? undefined : pid;
  }, { what: "another process reaper" }).finally(() =>
    node.end("SIGKILL").then(() => gone(seconds))
  );
  assert.notEqual(first, undefined, "there was no process reaper");
  await eventually(async () => !(await isAlive(second)) || undefined, { what: "its end" });
});

nodeSuite("command jobs", { config: { ...config, timings: { drainTimeout: "100ms" } } }, {
  "a cancel and a time-out end programs that left their group, under the node's permissions":
    async ({ client }) => {
      const seconds = anySeconds();
      const { id } = await client.submit(sleeping(seconds));
      await running(seconds);
      await client.request(`/job/${id}`, { method: "DELETE" });
      await client.reach(id, "cancelled");
      await gone(seconds);
      const other = anySeconds();
      const late = { ...sleeping(other), timeout: "10s", retry: { attempts: 1 } };
      const timedOut = await client.submit(late);
      await running(other);
      await client.reach(timedOut.id, "failed");
      await gone(other);
    },

  "a node that stops leaves neither programs nor its process reaper": async ({ node, client }) => {
    const seconds = anySeconds();
    await client.submit(sleeping(seconds));
    await running(seconds);
    const children = await node().children();
    assert.equal((await node().end("SIGTERM")).code, 0);
    await gone(seconds);
    assert.deepEqual((await Promise.all(children.map(isAlive))).filter(Boolean), []);
  },
});
