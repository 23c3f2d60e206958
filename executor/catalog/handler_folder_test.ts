import assert from "node:assert/strict";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { type FolderScan, type FolderSource, HandlerFolder } from "./handler_folder.ts";

/** A file that takes longer is late. */
const LATE_MS = 2_000;

/** A disk whose files take a while to be read, in virtual time. */
function setup() {
  const clock = new VirtualClock();
  const disk = new Map<string, { text: string; writtenAtMs: number; readMs: number }>();
  const reads: string[] = [];
  const state = { packages: "1", away: false, breaks: false, arrived: 0 };
  const urlOf = (file: string) => `file:///h/${file}`;
  const after = (ms: number) => new Promise<void>((resume) => clock.after(ms, resume));
  const world: FolderSource = {
    clock,
    list: () =>
      state.away
        ? Promise.reject(new Error("gone"))
        : Promise.resolve(Array.from(disk.keys(), (file) => ({ file, url: urlOf(file) }))),
    stampOf(url) {
      const file = disk.get(url.replace(urlOf(""), ""));
      const { text = "", writtenAtMs = 0 } = file ?? {};
      return Promise.resolve({ text: `${writtenAtMs} ${text}`, writtenAtMs });
    },
    packages: () => Promise.resolve(state.packages),
    async read(files, listener) {
      if (state.breaks) throw new Error("no more");
      await Promise.all(files.map(async (file) => {
        reads.push(file.file);
        listener.begun(file, clock.wallMs());
        const { text = "", readMs = 0 } = disk.get(file.file) ?? {};
        if (readMs > LATE_MS) clock.after(LATE_MS, () => listener.late(file));
        await after(readMs);
        const code = { texts: { [file.url]: text }, imports: [] };
        const raw = [{ exportType: "object", runType: "function", fields: {} }];
        const error = { name: "E", message: text };
        listener.read(
          file,
          text.startsWith("bad")
            ? { kind: "failed", error, code }
            : { kind: "described", raw, code },
        );
      }));
    },
    explain: () => Promise.resolve({ kind: "failed", problem: "bad", names: [] }),
  };
  const folder = new HandlerFolder(world, () => state.arrived++);
  const write = (file: string, text: string, readMs = 50) =>
    void disk.set(file, { text, writtenAtMs: clock.wallMs(), readMs });
  /** Lets time pass until `ended`, from timer to timer, with turns for promises between them. */
  const pass = async (ended: () => boolean) => {
    for (let steps = 0;; steps++) {
      await new Promise((resume) => setTimeout(resume, 0));
      if (ended()) return;
      assert.ok(steps < 1_000, "it hangs");
      clock.advance(clock.nextTimerInMs ?? 10);
    }
  };
  const look = async (meanwhile: () => void = () => {}): Promise<FolderScan> => {
    clock.advance(20); // Earlier writes are old.
    let seen: FolderScan | undefined;
    void folder.scan().then((found) => seen = found);
    clock.after(20, meanwhile);
    await pass(() => seen !== undefined);
    return seen ?? assert.fail();
  };
  return { clock, disk, reads, state, folder, write, look, pass };
}

const textsOf = ({ found }: Pick<FolderScan, "found">) =>
  Object.fromEntries(found.map(({ file, url, outcome }) => [
    file,
    outcome.kind === "described" ? outcome.code.texts[url] : outcome.problem,
  ]));

Deno.test("HandlerFolder reads new and changed files, and no others", async () => {
  const { reads, write, look } = setup();
  write("a.ts", "1");
  write("b.ts", "1");
  assert.deepEqual(textsOf(await look()), { "a.ts": "1", "b.ts": "1" });
  const before = await look();
  write("b.ts", "2");
  write("c.ts", "1");
  const after = await look();
  assert.deepEqual(textsOf(after), { "a.ts": "1", "b.ts": "2", "c.ts": "1" });
  assert.deepEqual(reads, ["a.ts", "b.ts", "b.ts", "c.ts"]);
  assert.equal(after.found[0]?.outcome, before.found[0]?.outcome);
});

Deno.test("HandlerFolder reads a file again that is written while it is read (executor.B1)", async () => {
  const { reads, write, look } = setup();
  write("a.ts", "bad half");
  assert.deepEqual(textsOf(await look(() => write("a.ts", "whole"))), { "a.ts": "whole" });
  assert.deepEqual(reads, ["a.ts", "a.ts"]);
});

Deno.test("HandlerFolder takes a file for deleted when it is missing twice", async () => {
  const { disk, write, look } = setup();
  write("a.ts", "1");
  await look();
  disk.delete("a.ts");
  assert.deepEqual(textsOf(await look(() => write("a.ts", "2"))), { "a.ts": "2" });
  disk.delete("a.ts");
  assert.deepEqual(textsOf(await look()), {});
});

Deno.test("HandlerFolder does not wait for a slow file, and reports when it was read", async () => {
  const { state, folder, write, look, pass } = setup();
  write("slow.ts", "1", 60_000);
  write("a.ts", "1");
  const first = await look();
  assert.deepEqual([textsOf(first), first.loading], [{ "a.ts": "1" }, ["slow.ts"]]);
  write("a.ts", "2");
  const second = await look();
  assert.deepEqual([textsOf(second), second.loading], [{ "a.ts": "2" }, ["slow.ts"]]);
  await pass(() => state.arrived > 0);
  assert.deepEqual(textsOf(folder.state), { "a.ts": "2", "slow.ts": "1" });
  assert.deepEqual(folder.state.loading, []);
});

Deno.test("HandlerFolder starts again with a slow file that was written meanwhile (executor.B2)", async () => {
  const { reads, state, folder, write, look, pass } = setup();
  write("slow.ts", "1", 60_000);
  await look();
  write("slow.ts", "2");
  assert.deepEqual(textsOf(await look()), { "slow.ts": "2" });
  await pass(() => reads.length === 2);
  write("slow.ts", "3", 30_000);
  await look();
  for (const [text, readMs] of [["4", 5_000], ["5", 50]] as const) {
    const { arrived } = state;
    await look();
    write("slow.ts", text, readMs); // No scan: the reading under way detects it.
    await pass(() => state.arrived > arrived);
    assert.deepEqual(textsOf(folder.state), { "slow.ts": text });
    write("slow.ts", "slow again", 30_000);
  }
});

Deno.test("HandlerFolder tries unreadable files again, once per scan", async () => {
  const { reads, write, look } = setup();
  write("a.ts", "bad");
  write("b.ts", "1");
  for (let looks = 1; looks <= 3; looks++) {
    assert.deepEqual(textsOf(await look()), { "a.ts": "bad", "b.ts": "1" });
    assert.equal(reads.filter((file) => file === "a.ts").length, looks);
  }
  assert.equal(reads.filter((file) => file === "b.ts").length, 1);
});

Deno.test("HandlerFolder does not wait for files that could not be read before", async () => {
  const { clock, reads, write, look } = setup();
  write("bad.ts", "bad", 1_900);
  write("a.ts", "1");
  await look();
  write("a.ts", "2");
  const beganMs = clock.wallMs();
  assert.deepEqual(textsOf(await look()), { "a.ts": "2", "bad.ts": "bad" });
  assert.ok(clock.wallMs() - beganMs < 1_900);
  assert.equal(reads.filter((file) => file === "bad.ts").length, 2);
});

Deno.test("HandlerFolder keeps its state while the folder cannot be read (executor.B3)", async () => {
  const { state, write, look } = setup();
  write("a.ts", "1");
  await look();
  state.away = true;
  const blind = await look();
  assert.match(blind.problem ?? "", /cannot be read: gone/);
  assert.deepEqual(textsOf(blind), { "a.ts": "1" });
  state.away = false;
  assert.equal((await look()).problem, null);
});

Deno.test("HandlerFolder reports files whose reading was interrupted, and reads them again", async () => {
  const { state, write, look } = setup();
  write("a.ts", "1");
  state.breaks = true;
  assert.deepEqual(textsOf(await look()), { "a.ts": "bad" });
  state.breaks = false;
  assert.deepEqual(textsOf(await look()), { "a.ts": "1" });
});

Deno.test("HandlerFolder reads everything again when packages changed", async () => {
  const { reads, state, write, look } = setup();
  write("a.ts", "1");
  assert.equal((await look()).packagesChanged, false);
  state.packages = "2";
  assert.equal((await look()).packagesChanged, true);
  assert.equal((await look()).packagesChanged, false);
  assert.deepEqual(reads, ["a.ts", "a.ts"]);
});
