import assert from "node:assert/strict";
import { dirname } from "node:path";
import type { Clock } from "../../runtime/clock.ts";
import type { HostLimits } from "../host/events.ts";
import { type HostExit, HostProcess, socketPath } from "./host_process.ts";

const clock: Clock = { wallMs: () => 0, monotonicMs: () => 0, after: () => ({ cancel() {} }) };
const LIMITS: HostLimits = {
  size: { active: 1, spare: 0 },
  workersMax: 1,
  retiringMax: 0,
  warmProfilesMax: 1,
  recycleAfter: 1,
  heapMiB: 64,
  solo: false,
};

Deno.test("socketPath() is short enough for a socket, however long TMPDIR is", async () => {
  const before = Deno.env.get("TMPDIR");
  const [short, deep] = [await Deno.makeTempDir(), await Deno.makeTempDir()];
  const long = `${deep}/${"folder-".repeat(20)}`;
  await Deno.mkdir(long);
  try {
    for (const [dir, expected] of [[short, short], [long, "/tmp"]] as const) {
      Deno.env.set("TMPDIR", dir);
      const path = await socketPath();
      assert.equal(dirname(dirname(path)), expected);
      Deno.listen({ transport: "unix", path }).close();
      await Deno.remove(dirname(path), { recursive: true });
    }
    assert.deepEqual([...Deno.readDirSync(long)], []);
  } finally {
    if (before === undefined) Deno.env.delete("TMPDIR");
    else Deno.env.set("TMPDIR", before);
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
