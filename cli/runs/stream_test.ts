import assert from "node:assert/strict";
import { execute } from "../execute.ts";
import { printable } from "../terminal/styles.ts";
import { fakeWorld } from "../testing/fake_world.ts";

const event = (name: string, data: object) =>
  `${name === "job" ? "" : "id: 1\n"}event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;
const job = (state: string) => event("job", { id: "j1", state });
const chunk = (step: string, value: unknown) => event("chunk", { step, value });
const discard = (step: string | null) => event("discard", { step });
const end = (state = "completed") => event("end", { state });

const TWO_TRIES = [
  chunk("plan", { tool: "search" }),
  chunk("answer", "Wro"),
  discard("answer"),
  discard("answer"),
  chunk("answer", "Ri"),
  chunk("answer", "ght"),
  chunk("sources", "None.\n"),
];
const KEPT = '{"tool":"search"}\nRight\nNone.\n';

/** `shown` has stdout, and the lines of stderr in brackets. */
async function streamed(to: "terminal" | "pipe", events: string[], ...flags: string[]) {
  let shown = "";
  const { world } = fakeWorld({
    // After these events, the job is gone.
    fetch: () =>
      Promise.resolve(
        events.length > 0
          ? new Response(events.splice(0).join(""))
          : Response.json({ detail: "there is no job j1" }, { status: 404 }),
      ),
    print: (line) => shown += `${line}\n`,
    complain: (line) => shown += `[${line}]\n`,
    write: to === "pipe" ? null : (text) => shown += printable(text).toWellFormed(),
  });
  const code = await execute(["stream", "j1", ...flags], world, { version: "1" });
  return { code, shown };
}

Deno.test("stream shows a person the text at once, and says what is taken back", async () => {
  assert.deepEqual(await streamed("terminal", [job("running"), ...TWO_TRIES, end()]), {
    code: 0,
    shown: '{"tool":"search"}\nWro\n[discarded: the text of step "answer" so far]\nRight\nNone.\n',
  });
});

Deno.test("stream gives a pipe only what is kept, and says why that waits", async () => {
  const { code, shown } = await streamed("pipe", [job("running"), ...TWO_TRIES, end()]);
  assert.equal(code, 0);
  assert.equal(
    shown.replace(/^\[the text follows when the job has ended.*--json.*\]\n/, "~"),
    `~${KEPT}`,
  );
  const cut = await streamed("pipe", [job("running"), chunk("answer", "Wro")]);
  assert.deepEqual([cut.code, cut.shown.includes("Wro")], [1, false]);
});

Deno.test("stream shows only what a finished job has kept", async () => {
  for (const to of ["terminal", "pipe"] as const) {
    const events = [job("completed"), chunk("old", "Gone"), discard(null), ...TWO_TRIES, end()];
    assert.deepEqual(await streamed(to, events), { code: 0, shown: KEPT });
  }
});

Deno.test("stream keeps a character and a line break whole that are cut between chunks", async () => {
  const chunks = "a🙂\r\nb".split("").map((unit) => chunk("answer", unit));
  assert.equal((await streamed("terminal", [job("running"), ...chunks, end()])).shown, "a🙂\nb\n");
});

Deno.test("stream tells how the job ended, and that it has emitted nothing", async () => {
  assert.deepEqual(await streamed("pipe", [job("failed"), chunk("a", "Kept"), end("failed")]), {
    code: 1,
    shown: "Kept\n[job j1 has failed: see orrery get j1]\n",
  });
  assert.deepEqual(await streamed("terminal", [job("running"), end()]), {
    code: 0,
    shown: "[job j1 has completed, and its stream is empty]\n",
  });
});

Deno.test("stream --json prints each event, with all digits", async () => {
  const long = chunk("a", 7).replace("7", "1970670598291982290");
  assert.deepEqual(await streamed("pipe", [long, discard("a"), end("cancelled")], "--json"), {
    code: 1,
    shown: '{"type":"chunk","eventId":"1","step":"a","value":1970670598291982290}\n' +
      '{"type":"discard","eventId":"1","step":"a"}\n' +
      '{"type":"end","eventId":"1","state":"cancelled"}\n',
  });
});
