import assert from "node:assert/strict";
import { settle, VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { ProcessReaper, type ReaperProcess, type SpawnReaper } from "./process_reaper.ts";

/** A process that records its commands, and ends when the test says so. */
class FakeProcess implements ReaperProcess {
  readonly told: string[] = [];
  readonly ended: Promise<void>;
  fate: "runs" | "let go" | "killed" | "died" = "runs";
  /** It does not end when its pipe is closed. */
  stuck = false;
  #end: () => void = () => {};

  constructor(watched: Parameters<SpawnReaper>[0]) {
    this.ended = new Promise((resolve) => this.#end = resolve);
    for (const order of watched) void this.write(JSON.stringify(order));
  }

  write(text: string): Promise<void> {
    if (this.fate !== "runs") return Promise.reject(new Deno.errors.BrokenPipe());
    const { kind, mark, group } = JSON.parse(text);
    this.told.push([kind, mark, group].filter((part) => part !== undefined).join(" "));
    return Promise.resolve();
  }

  closePipe(): Promise<void> {
    this.fate = "let go";
    if (!this.stuck) this.#end();
    return Promise.resolve();
  }

  kill(): void {
    this.fate = "killed";
    this.#end();
  }

  /** It ended for another reason. `noticed`: the node has learnt of it. */
  die({ noticed }: { readonly noticed: boolean }): void {
    this.fate = "died";
    if (noticed) this.#end();
  }
}

function setup(options: { readonly spawn?: SpawnReaper } = {}) {
  const clock = new VirtualClock();
  const processes: FakeProcess[] = [];
  const spawn = options.spawn ?? ((watched) => {
    const process = new FakeProcess(watched);
    processes.push(process);
    return process;
  });
  const latest = () => processes.at(-1) ?? assert.fail("no process was started");
  return { clock, processes, latest, reaper: new ProcessReaper({ clock, spawn }) };
}

Deno.test("ProcessReaper starts no process before there is a program", async () => {
  const { reaper, processes } = setup();
  await reaper.close();
  assert.equal(processes.length, 0);
});

Deno.test("watch() resolves once the process knows of the program (builtin.WD1)", async () => {
  const { reaper, latest, processes } = setup();
  await reaper.watch("m1");
  assert.ok(latest().told.includes("watch m1 "));
  reaper.started("m1", 77);
  await reaper.watch("m2");
  reaper.reap("m1");
  reaper.forget("m1");
  await settle();
  assert.equal(processes.length, 1);
  assert.deepEqual(latest().told.slice(-4), ["watch m1 77", "watch m2 ", "reap m1", "forget m1"]);
});

Deno.test("watch() starts another process when the present one has ended unnoticed (builtin.WD1)", async () => {
  const { reaper, processes, latest } = setup();
  await reaper.watch("m1");
  reaper.started("m1", 77);
  latest().die({ noticed: false });
  await reaper.watch("m2");
  assert.equal(processes.length, 2);
  assert.ok(latest().told.includes("watch m1 77"), "of the earlier program, too (builtin.WD2)");
  assert.ok(latest().told.includes("watch m2 "));
});

Deno.test("watch() rejects when no process can be started: the program must not be started (builtin.WD1)", async () => {
  const broken = () => {
    throw new Deno.errors.NotFound("no such program");
  };
  const { reaper } = setup({ spawn: broken });
  await assert.rejects(reaper.watch("m1"), /was not started/);
});

Deno.test("a process that ended is replaced after a pause, while anything is watched (builtin.WD2)", async () => {
  const { reaper, clock, processes, latest } = setup();
  await reaper.watch("m1");
  latest().die({ noticed: true });
  await clock.pass(999);
  assert.equal(processes.length, 1);
  await clock.pass(1);
  assert.equal(processes.length, 2);
  assert.deepEqual(latest().told, ["watch m1 "]);
  reaper.forget("m1");
  await settle();
  latest().die({ noticed: true });
  await clock.pass(5_000);
  assert.equal(processes.length, 2, "nothing was watched");
});

Deno.test("close() closes the process's pipe, and starts no other process; no timer stays", async () => {
  const { reaper, clock, processes, latest } = setup();
  await reaper.watch("m1");
  latest().die({ noticed: true });
  await clock.pass(1_000);
  await reaper.close();
  await reaper.close();
  reaper.reap("m1");
  await assert.rejects(reaper.watch("m2"), /was not started/);
  await settle();
  assert.deepEqual(processes.map(({ fate }) => fate), ["died", "let go"]);
  assert.equal(clock.timers, 0);
});

Deno.test("close() kills a process that does not end by itself", async () => {
  const { reaper, clock, latest } = setup();
  await reaper.watch("m1");
  latest().stuck = true;
  const closed = reaper.close();
  await clock.pass(2_000);
  await closed;
  assert.equal(latest().fate, "killed");
});
