import assert from "node:assert/strict";
import { dirname } from "node:path";
import type { Clock } from "../../runtime/clock.ts";
import type { HostLimits } from "../host/events.ts";
import { type HostExit, HostProcess } from "./host_process.ts";

const clock: Clock = { wallMs: () => 0, monotonicMs: () => 0, after: () => ({ cancel() {} }) };
const LIMITS: HostLimits = {
  size: { active: 1, spare: 0 },
  sandboxesMax: 1,
  retiringMax: 0,
  warmProfilesMax: 1,
  recycleAfter: 1,
  heapMiB: 64,
  solo: false,
};

/** From a process of its own: tests on other threads share this one's variables, and would use the folder too. */
async function socketPathsIn(dirs: readonly string[]): Promise<string[]> {
  const program = `
    import { socketPath } from "${import.meta.resolve("./host_process.ts")}";
    for (const dir of Deno.args) {
      Deno.env.set("TMPDIR", dir);
      console.log(await socketPath());
    }`;
  const args = ["eval", program, ...dirs];
  const { stdout } = await new Deno.Command(Deno.execPath(), { args, stderr: "inherit" }).output();
  return new TextDecoder().decode(stdout).trim().split("\n");
}

Deno.test("socketPath() is short enough for a socket, however long TMPDIR is", async () => {
  const [short, deep] = [await Deno.makeTempDir({ dir: "/tmp" }), await Deno.makeTempDir()];
  const long = `${deep}/${"folder-".repeat(20)}`;
  await Deno.mkdir(long);
  try {
    const paths = await socketPathsIn([short, long]);
    assert.deepEqual(paths.map((path) => dirname(dirname(path))), [short, "/tmp"]);
    for (const path of paths) {
      Deno.listen({ transport: "unix", path }).close();
      await Deno.remove(dirname(path), { recursive: true });
    }
    assert.deepEqual([...Deno.readDirSync(long)], []);
  } finally {
    for (const dir of [short, deep]) await Deno.remove(dir, { recursive: true });
  }
});

Deno.test({
  name: "HostProcess leaves no socket open when its project's folder is gone",
  sanitizeResources: true,
  async fn() {
    const project = { dir: "/there/is/no/such/folder", options: [] };
    const exit = await new Promise<HostExit>((down) => {
      new HostProcess(LIMITS, { clock, project, listener: { up() {}, reported() {}, down } });
    });
    assert.match(exit.description, /^its process could not be run: /);
  },
});
