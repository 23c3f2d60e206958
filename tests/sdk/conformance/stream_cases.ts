/**
 * StreamCases: what steps emit, which of it is taken back, and how a client reads it.
 * @module
 */
import assert from "node:assert/strict";
import { parseValue } from "../../../runtime/json/values.ts";
import { until } from "./program.ts";
import {
  type Action,
  AWKWARD,
  caught,
  CHECKPOINT,
  FAIL,
  FAIL_FIRST,
  KEYS,
  say,
  type Scene,
  step,
  UNTIL_STOPPED,
} from "./scene.ts";
import { signal } from "./wait_cases.ts";
import { reportsOf, watchedWorker } from "./watched_worker.ts";

const CHUNK_CHARS_MAX = 262_144;
const FULL_CHARS = 65_536;
const ENTRIES_MAX = 1_000;

/** Runs the scene's job as a worker of 0.10.0 could, until a step has had two turns. Only such a job may have more. */
async function repeatNameAsBefore(scene: Scene, name: string): Promise<void> {
  const worker = {
    id: scene.name("old"),
    leaseMs: 60_000,
    handlers: [{ name: scene.name("script") }],
  };
  const work = async (body: object) => {
    const response = await fetch(`${scene.nodes[0]}/work`, {
      method: "POST",
      headers: { authorization: `Bearer ${KEYS.worker}`, "content-type": "application/json" },
      body: JSON.stringify({ worker, ...body }),
    });
    const text = await response.text();
    assert.ok(response.ok, text);
    return JSON.parse(text) as { attempts: { token: string }[] };
  };
  let token: string | undefined;
  for (let number = 1; token === undefined; number++) {
    token = (await work({ poll: { number, free: 1, waitMs: 1_000 } })).attempts[0]?.token;
  }
  for (const turn of [1, 2]) {
    await work({ reports: [{ token, kind: "step", name, turn, result: "null" }] });
  }
  await work({ reports: [{ token, kind: "postponed", delayMs: 1 }] });
}

export const emit = (value: unknown, fields?: object): Action => ({ op: "emit", value, ...fields });
const hear = (text: string): Action => ({ op: "hear", text });

interface StreamEvent {
  readonly type: string;
  readonly id?: string;
  readonly step?: string | null;
  readonly value?: unknown;
  readonly state?: string;
}

/** A chunk is `[step, value]`, a discard `discard STEP`, and the end the job's state. */
function told(events: readonly StreamEvent[]): unknown[] {
  return events.filter(({ type }) => type !== "job").map(({ type, step, value, state }) =>
    type === "chunk" ? [step, value] : type === "discard" ? `discard ${step}` : state
  );
}

/** Reads a job's stream without a library: to its end, or until it has told so many things. */
export async function read(scene: Scene, id: string, count = Infinity): Promise<unknown[]> {
  let events: StreamEvent[] = [];
  const isEnough = () => events.at(-1)?.type === "end" || told(events).length >= count;
  await until(async () => {
    const response = await fetch(`${scene.nodes[0]}/job/${id}/stream`, {
      headers: { authorization: `Bearer ${KEYS.user}` },
      signal: AbortSignal.timeout(60_000),
    });
    let rest = "";
    events = [];
    for await (const piece of response.body!.pipeThrough(new TextDecoderStream())) {
      const messages = (rest + piece).split("\n\n");
      rest = messages.pop()!;
      for (const lines of messages.map((message) => message.split("\n"))) {
        const [type, data] = ["event: ", "data: "].map((name) =>
          lines.find((line) => line.startsWith(name))?.slice(name.length)
        );
        if (type && type !== "bye") events.push({ ...parseValue(data!, true) as object, type });
      }
      if (isEnough()) break;
    }
    return isEnough();
  }, () => `more of the stream of ${id} than ${Deno.inspect(told(events))}`);
  return told(events);
}

/** Checks that the job has failed at its first attempt, though it had more. */
async function failsForGood(scene: Scene, id: string, message: RegExp): Promise<void> {
  const { attempt, error } = await scene.ends(id, "failed");
  assert.equal(attempt, 1);
  assert.match(`${error?.name}: ${error?.message}`, message);
}

export const STREAM_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "stream: chunks arrive while their step runs, equal and awkward ones too"(scene) {
    await scene.worker();
    const values = ["a", "a", AWKWARD, null, "", "a"];
    const id = await scene.script([
      step("größe", ...values.map((one) => emit(one)), UNTIL_STOPPED),
    ]);
    const chunks = values.map((value) => ["größe", value]);
    assert.deepEqual(await read(scene, id, values.length), chunks);
    await scene.api("DELETE", `/job/${id}`);
    assert.deepEqual(await read(scene, id), [...chunks, "discard größe", "cancelled"]);
  },

  async "stream: a replay emits nothing, and a failed attempt's last step is discarded"(scene) {
    await scene.worker();
    // The inner step's result waits for its chunk, so the chunk before that is stored too.
    const flaky = step("b", emit("b"), step("inner", emit("inner")), FAIL_FIRST);
    const id = await scene.script([step("a", emit("a")), flaky]);
    assert.deepEqual(
      await read(scene, id),
      [["a", "a"], ["b", "b"], ["inner", "inner"], "discard b", ["b", "b"], "completed"],
    );
  },

  async "stream: each failed try is discarded before the next, while the attempt goes on"(scene) {
    await scene.worker();
    const flaky = { ...step("flaky", emit("x"), FAIL), attempts: 3 };
    const id = await scene.script([caught(flaky), caught(step("silent", FAIL)), UNTIL_STOPPED]);
    const tries = Array(3).fill([["flaky", "x"], "discard flaky"]).flat();
    assert.deepEqual(await read(scene, id, tries.length), tries);
    await scene.api("DELETE", `/job/${id}`);
    assert.deepEqual(await read(scene, id), [...tries, "cancelled"]);
  },

  async "stream: a step that times out is discarded, with what it emits afterwards"(scene) {
    await scene.worker();
    const slow = step("slow", emit("early"), caught(UNTIL_STOPPED), emit("late"), UNTIL_STOPPED);
    const id = await scene.script([caught({ ...slow, timeoutMs: 2_000 }), step("next", emit(1))]);
    const events = await read(scene, id);
    // Python and Go still send a late chunk.
    if (`${events[1]}` === "slow,late") events.splice(1, 1);
    assert.deepEqual(events, [["slow", "early"], "discard slow", ["next", 1], "completed"]);
  },

  async "stream: steps beside each other, and the turns of a name, are told apart"(scene) {
    const branches = [
      [{ ...step("write", emit(1), say("1"), hear("3"), emit(4)), key: "kept" }],
      [caught({ ...step("write", hear("1"), emit(2), FAIL), key: "lost" }), say("3")],
    ];
    const again = [step("again", emit(5)), caught(step("again", emit(6), FAIL))];
    const old = [step("old"), step("old")];
    const id = await scene
      .script([...old, { op: "settled", branches }, ...again, step("last", emit(7))]);
    await repeatNameAsBefore(scene, "old");
    await scene.worker();
    for (const name of ["old", "again"]) {
      await scene.reach(id, ({ error }) => error?.message.includes(`"${name}"`) === true);
      await scene.acceptChange(id);
    }
    assert.deepEqual(await read(scene, id), [
      ["write [key kept]", 1],
      ["write [key lost]", 2],
      "discard write [key lost]",
      ["write [key kept]", 4],
      ["again", 5],
      ["again [turn 2]", 6],
      "discard again [turn 2]",
      ["last", 7],
      "completed",
    ]);
  },

  async "stream: chunks that aren't awaited share reports, and come before their result"(scene) {
    const balancer = await watchedWorker(scene);
    const large = "é".repeat(20_000);
    const id = await scene.script([
      step("small", emit(0, { count: 2_500, awaited: false })),
      step("silent"),
      step("large", emit("é", { times: large.length, count: 10, awaited: false })),
    ]);
    assert.deepEqual(
      await read(scene, id),
      [...Array(2_500).fill(["small", 0]), ...Array(10).fill(["large", large]), "completed"],
    );
    const emitted = reportsOf(balancer, id, "step").map((one) => one.emitted);
    assert.deepEqual(emitted, [2_500, undefined, 2_510]);
    const reports = reportsOf(balancer, id, "emit");
    let next = 1;
    for (const { first, entries = [] } of reports) {
      const beforeLast = entries.slice(0, -1).map(({ name, value }) => name + value).join("");
      assert.equal(first, next);
      assert.ok(entries.length <= ENTRIES_MAX && beforeLast.length < FULL_CHARS);
      next += entries.length;
    }
    assert.equal(next, 2_511);
    assert.ok(reports.length < 1_000, `there were ${reports.length} reports`);
  },

  async "stream: a report whose answer is lost is stored once"(scene) {
    const balancer = await watchedWorker(scene);
    let lost = 0;
    balancer.drops = ({ body }) => body.includes('"kind":"emit"') && lost++ === 0;
    const id = await scene.script([step("answer", emit("a", { count: 3 }))]);
    assert.deepEqual(await read(scene, id), [...Array(3).fill(["answer", "a"]), "completed"]);
    assert.ok(lost > 1);
  },

  async "stream: the chunks of a worker that has died are discarded"(scene) {
    const first = await scene.worker({ leaseMs: 5_000 });
    const lost = [emit("lost"), UNTIL_STOPPED].map((action) => ({ ...action, fresh: true }));
    const id = await scene.script([step("answer", CHECKPOINT, ...lost, emit("kept"))]);
    await read(scene, id, 1);
    first.signal("SIGKILL");
    await scene.worker();
    assert.deepEqual(
      await read(scene, id),
      [["answer", "lost"], "discard answer", ["answer", "kept"], "completed"],
    );
  },

  async "stream: a chunk that is too large or no JSON fails its step for good, even if caught"(
    scene,
  ) {
    await scene.worker();
    const times = CHUNK_CHARS_MAX - '""'.length;
    const fits = await scene.script([step("answer", emit("界", { times }))]);
    assert.deepEqual(await read(scene, fits), [["answer", "界".repeat(times)], "completed"]);
    // An emoji counts twice.
    for (const bad of [emit("🔑", { times: times / 2 + 1 }), emit(null, { invalid: true })]) {
      const id = await scene.script([{ ...step("answer", caught(bad)), attempts: 3 }]);
      await failsForGood(scene, id, /"answer"/);
    }
  },

  async "stream: a stream that the node refuses fails the job, whatever its handler catches"(
    scene,
  ) {
    await scene.worker();
    const script = (chunks: Action) => [caught(step("answer", caught(chunks)))];
    const large = await scene.script(script(emit("x", { times: 250_000, count: 34 })));
    await failsForGood(scene, large, /^StepRefusedError: the stream was refused: .*8 MiB/);
    const unkept = await scene.script(script(emit(1)), { retention: { completed: "0s" } });
    await failsForGood(scene, unkept, /^StepRefusedError: the stream was refused: .*retention/);
  },

  async "stream: emit outside of a step fails the job even if caught, and shows the step"(scene) {
    await scene.worker();
    await failsForGood(
      scene,
      await scene.script([caught(emit("a"))]),
      /^StepRefusedError: .*inside a step.*"answer"/,
    );
  },

  async "stream: a client reads it all, after any event, and through a 503"(scene) {
    await scene.worker();
    const balancer = await scene.balancer();
    balancer.refuses = () => balancer.seen.length <= 2 ? 503 : undefined;
    const client = scene.client({ url: balancer.url });
    const stream = async (id: string, after?: string) => {
      const answer = await client.call({ call: "stream", id, after });
      assert.ok("ok" in answer, Deno.inspect(answer));
      return (answer.ok ?? []) as StreamEvent[];
    };
    const lost = caught(step("lost", emit("a"), FAIL));
    const id = await scene.script([
      lost,
      step("a", emit(AWKWARD)),
      signal("go"),
      step("b", emit(2)),
    ]);
    const reading = stream(id);
    await until(() => balancer.seen.length > 2, () => "the client's third request");
    await scene.api("POST", `/job/${id}/signal/go`, 1);
    const events = await reading;
    const expected = [["lost", "a"], "discard lost", ["a", AWKWARD], ["b", 2], "completed"];
    assert.deepEqual(told(events), expected);
    assert.equal(events.findLast(({ type }) => type === "job")?.state, "completed");
    for (const [at, event] of events.filter(({ type }) => type !== "job").entries()) {
      assert.deepEqual(told(await stream(id, event.id)), expected.slice(at + 1));
    }
    const missing = await client.call({ call: "stream", id: "missing" });
    assert.deepEqual(missing, { error: "refused", status: 404 });
  },
};
