import assert from "node:assert/strict";
import { execute } from "../execute.ts";
import { fakeWorld } from "../testing/fake_world.ts";

const AT = "2027-01-01T00:00:00.000Z";

async function watched(args: string[], answer: Response) {
  const under = fakeWorld({ fetch: () => Promise.resolve(answer) });
  const code = await execute(["watch", ...args], under.world, { version: "1" });
  return { code, printed: under.printed, complaints: under.complaints };
}

function stream(...events: object[]): Response {
  return new Response(
    events.map((data) => `event: job\nid: 1\ndata: ${JSON.stringify(data)}\n\n`).join(""),
  );
}

Deno.test("watch ID prints each change, and tells by its code how the job ended", async () => {
  const running = { at: AT, state: "running", attempt: 1, progress: 40 };
  const over = { at: AT, state: "completed", attempt: 1, progress: null };
  assert.deepEqual(await watched(["j1"], stream(running, over)), {
    code: 0,
    printed: [`${AT}  running  attempt 1  40 %`, `${AT}  completed  attempt 1`],
    complaints: [],
  });
  const failed = { ...over, state: "failed" };
  const { code, printed } = await watched(["j1", "--json"], stream(failed));
  assert.deepEqual([code, printed], [1, [JSON.stringify(failed)]]);
});

Deno.test("watch ID counts the ended items of each fan-out, and its skipped ones", async () => {
  const counts = { total: 9, active: 1, completed: 2, failed: 1 };
  const fanOuts = [
    { name: "a", ...counts },
    ...[0, 5].map((skipped) => ({ name: "b", ...counts, skipped })),
  ];
  const waiting = { at: AT, state: "scheduled", attempt: 1, progress: null, fanOuts };
  const over = { at: AT, state: "completed", attempt: 1, progress: null };
  const { printed } = await watched(["j1"], stream(waiting, over));
  const texts = "a: 3 of 9 ended  b: 3 of 9 ended  b: 3 of 9 ended, 5 skipped";
  assert.equal(printed[0], `${AT}  scheduled  attempt 1  ${texts}`);
});

Deno.test("watch ID prints all digits of a status", async () => {
  const data = `{"at":"${AT}","state":"completed","attempt":1,"status":{"id":1970670598291982290}}`;
  for (const flags of [[], ["--json"]]) {
    const { printed } = await watched(
      ["j1", ...flags],
      new Response(`event: job\ndata: ${data}\n\n`),
    );
    assert.match(printed.join(), /\{"id":1970670598291982290\}/);
  }
});

Deno.test("watch ID says why a job does not begin", async () => {
  const events = [{ at: AT, state: "pending", attempt: 0, progress: null }];
  const waiting = { reason: "handler-unknown", detail: 'did you mean "echo"?' };
  const told = Promise.withResolvers<void>();
  const { world, complaints } = fakeWorld({
    fetch: (input) => {
      if (!String(input).endsWith("/events")) {
        return Promise.resolve(Response.json({ id: "j1", waiting }));
      }
      const body = new ReadableStream({
        async start(controller) {
          const send = (data: object) =>
            controller.enqueue(
              new TextEncoder().encode(`event: job\nid: 1\ndata: ${JSON.stringify(data)}\n\n`),
            );
          send(events[0]!);
          await told.promise;
          send({ ...events[0], state: "cancelled" });
          controller.close();
        },
      });
      return Promise.resolve(new Response(body));
    },
    complain: (line) => {
      complaints.push(line);
      told.resolve();
    },
  });
  assert.equal(await execute(["watch", "j1"], world, { version: "1" }), 1);
  assert.deepEqual(complaints, ['waiting: did you mean "echo"?']);
});

Deno.test("watch prints the changes of all jobs that are asked for, as many as are", async () => {
  const change = { at: AT, jobId: "j1", name: "mail", queue: "q", attempt: 1, progress: null };
  const events = ["pending", "running", "failed", "failed"].map((state) => ({ ...change, state }));
  const { code, printed } = await watched(
    ["--state", "failed", "--count", "1"],
    stream(...events, { ...change, state: "completed" }),
  );
  assert.deepEqual([code, printed], [0, [`${AT}  failed     j1  mail  q  attempt 1`]]);
});

Deno.test("watch tells refusals from wrong arguments", async () => {
  const refused = await watched(["j1"], new Response("none", { status: 404 }));
  assert.equal(refused.code, 1);
  assert.match(refused.complaints[0] ?? "", /404/);
  assert.equal((await watched(["a", "b"], new Response())).code, 2);
  assert.equal((await watched(["j1", "--tag", "x"], new Response())).code, 2);
  assert.equal((await watched(["j1", "--count", "2"], new Response())).code, 2);
  assert.equal((await watched(["--count", "none"], new Response())).code, 2);
});

Deno.test("watch exits with 3 if no node answers, and names the address", async () => {
  for (const args of [["watch"], ["watch", "j1"]]) {
    const { world, complaints } = fakeWorld();
    assert.equal(await execute(args, world, { version: "1" }), 3);
    assert.match(complaints.join(), /^cannot reach http:\S+: connection refused/);
  }
});

Deno.test("watch ID prints long integers, NaN and the infinities as they are stored", async () => {
  const event =
    `{"at":"${AT}","state":"cancelled","status":[1970670598291982290,1e999,{"NaN":0e0}]}`;
  const answer = new Response(`event: job\nid: 1\ndata: ${event}\n\n`);
  assert.deepEqual((await watched(["j1", "--json"], answer)).printed, [event]);
});
