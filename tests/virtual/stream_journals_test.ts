/** A long stream leaves no journal behind. The test learns the journals' names from the node's writes. */
import assert from "node:assert/strict";
import { defineJob } from "../../handler/define.ts";
import { actorId } from "../../runtime/ids.ts";
import { JOURNAL_LINES_MAX } from "../../runtime/limits.ts";
import type { Write } from "../../runtime/store/port.ts";
import { protocolNode } from "../support/protocol_node.ts";
import { StreamReader } from "../support/stream_reader.ts";

const ID = actorId("story");
const WORD = "secret word";
/** More than one journal holds. */
const WRITES = JOURNAL_LINES_MAX + 50;
const RETENTION_MS = 20_000;

/** Its first run makes one write for each chunk, and ends as `end` says. Later runs emit one chunk. */
async function scene(end: "return" | "continue") {
  let runs = 0;
  const writer = defineJob({
    name: "writer",
    async run(ctx) {
      if (++runs > 1) return await ctx.step("answer", () => ctx.emit("anew"));
      await ctx.step("answer", async () => {
        for (let at = 0; at < WRITES; at++) {
          await ctx.emit(WORD);
          await new Promise<void>((resolve) => world.clock.after(110, resolve));
        }
      });
      if (end === "continue") await ctx.continueAsNew(null);
    },
  });
  const { world, ask, pass, until, submit } = await protocolNode({}, [writer]);
  const journals = new Set<string>();
  const apply = world.store.apply.bind(world.store);
  world.store.apply = (batch) => {
    for (const stream of batch.flatMap(journalsWithWord)) journals.add(stream);
    return apply(batch);
  };
  const request = () => new Request(`http://localhost/job/${ID}/stream`);
  const values = () =>
    until(new StreamReader(async () => await world.gateway.fetch(request())).readToEnd());
  await submit({ id: ID, name: "writer", retention: { completed: RETENTION_MS } });
  await values();
  assert.ok(journals.size > 1, "the stream needs only one journal");
  return {
    ask,
    pass,
    values,
    /** The journals that still have the word. */
    async left(): Promise<string[]> {
      const names = await Array.fromAsync(journals, async (stream) => {
        const query = { id: ID, stream, after: 0, limit: JOURNAL_LINES_MAX };
        return (await world.store.journal(query)).some(({ text }) => text.includes(WORD))
          ? stream
          : [];
      });
      return names.flat();
    },
  };
}

function journalsWithWord(write: Write): string[] {
  const lines = write.kind === "append"
    ? { stream: write.stream, texts: write.lines }
    : write.kind === "transition"
    ? write.carries?.lines
    : undefined;
  return lines?.texts.some((text) => text.includes(WORD)) ? [lines.stream] : [];
}

Deno.test("a long stream is whole until its job's retention ends, and then is gone", async () => {
  const { values, left, pass } = await scene("return");
  assert.deepEqual(await values(), Array(WRITES).fill(WORD));
  await pass(RETENTION_MS + 2_000);
  assert.deepEqual(await left(), []);
});

Deno.test("a purge deletes all journals of a long stream", async () => {
  const { ask, pass, left } = await scene("return");
  await ask("POST /jobs/purge", { ids: [ID] });
  await pass(2_000);
  assert.deepEqual(await left(), []);
});

Deno.test("a retry from the start deletes all journals of a long stream", async () => {
  const { ask, values, left } = await scene("return");
  await ask(`POST /job/${ID}/retry`, { fromStart: true });
  assert.deepEqual([await values(), await left()], [["anew"], []]);
});

Deno.test("continueAsNew deletes all journals of a long stream", async () => {
  const { values, left } = await scene("continue");
  assert.deepEqual([await values(), await left()], [["anew"], []]);
});
