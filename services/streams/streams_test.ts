import assert from "node:assert/strict";
import { draftOfJob, encodeJob, newJob } from "../../actors/job/codec.ts";
import { SPEC_DEFAULTS } from "../../actors/job/spec.ts";
import type { JobState } from "../../actors/job/state.ts";
import { encodeStreamLine, FIRST_CHECK, lineOf } from "../../actors/job/stream/line.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import { settle, VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { BufferedFeed } from "../events/buffered_feed.ts";
import type { StreamReader } from "./events.ts";
import { type CachedLines, LineCache } from "./line_cache.ts";
import { Streams } from "./streams_driver.ts";

const ID = actorId("job-1");
const SPEC = { ...SPEC_DEFAULTS, name: "answer", queue: "shop", runAtMs: 0 };

/** A running job whose stream has a line for each letter of `store.text`. */
function setup(text: string) {
  const clock = new VirtualClock();
  const store = { text, isOver: false, reads: 0, damaged: -1 };
  const lines = () => {
    let check = FIRST_CHECK;
    return [...store.text].map((letter) => {
      const line = lineOf(check, [{ step: "a", value: `"${letter}"` }]);
      check = line.checks[1]!;
      return line;
    });
  };
  const read = () => {
    store.reads++;
    const check = lines().at(-1)!.checks[1]!;
    const stream = { since: 3, lines: store.text.length, bytes: 1, check, entries: 0 };
    const job: JobState = {
      ...newJob(SPEC, 0),
      ...store.isOver ? { state: "completed", finishedAtMs: 1 } : { state: "running" },
      stream: { ...stream, discards: [], open: [] },
    };
    const draft = draftOfJob(SPEC, { id: ID, nowMs: 0 });
    return Promise.resolve({ ...draft, ...encodeJob(job), version: 9 } as Snapshot);
  };
  const journal = ({ after }: { after: number }) => {
    store.reads++;
    const texts = lines().map((line, at) => at === store.damaged ? "[" : encodeStreamLine(line));
    return Promise.resolve(texts.map((text, at) => ({ n: at + 1, text })).slice(after));
  };
  const feed = new BufferedFeed({ boot: "boot-1" });
  const streams = new Streams({ clock, feed, jobs: { read }, system: { journal } });
  const pass = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 50) {
      clock.advance(50);
      await settle();
    }
  };
  /** Reads until the end; `text` is what it has meanwhile. */
  const follow = () => {
    const seen = { text: "", resets: 0, end: "" };
    const run = async (reader: StreamReader | undefined) => {
      for (let events; (events = await reader!.next()).length > 0;) {
        for (const event of events) {
          if (event.kind === "chunk") seen.text += JSON.parse(event.value);
          if (event.kind === "discard") [seen.text, seen.resets] = ["", seen.resets + 1];
          if (event.kind === "end") seen.end = event.state;
        }
      }
    };
    streams.open(ID, {}).then(run).catch((error) => seen.end = error.message);
    return seen;
  };
  return { store, streams, pass, follow };
}

Deno.test("500 readers of one stream cost the store as much as one, and nothing when they have gone", async () => {
  const readsOf = async (length: number) => {
    const { store, pass, follow } = setup("ab");
    const readers = Array.from({ length }, follow);
    for (const letter of "cdef") await pass(200).then(() => store.text += letter);
    store.isOver = true;
    await pass(6_000);
    assert.ok(readers.every(({ text, end }) => text === "abcdef" && end === "completed"));
    const { reads } = store;
    await pass(6_000);
    assert.equal(store.reads, reads);
    return reads;
  };
  assert.equal(await readsOf(500), await readsOf(1));
});

Deno.test("a reader begins again when the store has gone back, however far it has grown since", async () => {
  for (const rewritten of ["ab", "abX", "abXY", "abXYZ"]) {
    const { store, pass, follow } = setup("abcd");
    const seen = follow();
    await pass(300);
    assert.equal(seen.text, "abcd");
    store.text = rewritten;
    await pass(500);
    store.isOver = true;
    await pass(6_000);
    assert.deepEqual([seen.text, seen.end], [rewritten, "completed"]);
  }
});

Deno.test("a damaged line ends the reader with an error", async () => {
  const { store, pass, follow } = setup("abcd");
  store.damaged = 2;
  const seen = follow();
  await pass(1_000);
  assert.match(seen.end, /stream is lost or unreadable/);
});

Deno.test("the job of a queue that the reader may not see is missing", async () => {
  const { streams, pass } = setup("ab");
  const opened = streams.open(ID, { maySee: (queue) => queue !== "shop" });
  await pass(100);
  assert.equal(await opened, undefined);
});

Deno.test("the oldest lines of any stream leave a full cache", () => {
  const cache = new LineCache(100_000);
  const [one, other]: CachedLines[] = [new Map(), new Map()];
  const line = lineOf(FIRST_CHECK, []);
  for (let n = 1; n <= 50; n++) cache.add(n <= 5 ? one! : other!, { n, line, chars: 10_000 });
  assert.deepEqual([one!.size, other!.has(50), other!.size <= 10], [0, true, true]);
});
