/** A user's value reaches a worker as it was written, with its digits and the order of its keys, on every route. */
import assert from "node:assert/strict";
import { writtenNumber } from "../../runtime/json/numbers.ts";
import { only, protocolNode } from "../support/protocol_node.ts";

const VALUES = {
  digits:
    '{"a":1.123456789012345678,"b":12345678901234567890123,"c":1.10,"d":[1e999,{"NaN":0e0}],"e":-0.0,"f":"\\u0000"}',
  "the order of keys": '{"b":1,"2024":{"9":1,"3":2},"2023":2}',
};

for (const [what, value] of Object.entries(VALUES)) {
  Deno.test(`a node keeps ${what} in payloads, results, steps, signals and children`, async () => {
    const { world, until, workerOf, pass } = await protocolNode();
    const worker = workerOf("one", { leaseMs: 3_600_000 });
    const send = async (line: string, body?: string) => {
      const [method = "", path] = line.split(" ");
      const sent = body === undefined
        ? {}
        : { body, headers: { "content-type": "application/json" } };
      const request = new Request(`http://localhost${path}`, { method, ...sent });
      const response = await until(Promise.resolve(world.gateway.fetch(request)));
      const text = await until(response.text());
      assert.ok(response.ok, `${line}: ${text}`);
      return text;
    };
    const take = async () => only(await worker.poll(1, 20_000));
    const complete = async (route: string) => {
      const attempt = await take();
      assert.equal(attempt.payload, value, route);
      await worker.report(attempt, { kind: "completed", result: value });
      return attempt;
    };

    const job = `{"name":"greet","payload":${value}}`;
    const once = '"every":"5s","count":1';
    const declaring = `{"name":"greet","schedule":{${once},"payload":${value}}}`;
    const listing =
      `{"name":"greet","schedule":[{"every":"9d"},{"id":"c",${once},"payload":${value}}]}`;
    await send("POST /job", '{"name":"greet","id":"late","delay":"1h"}');
    for (
      const [line, body] of [
        ["POST /job", job],
        ["POST /jobs", `[${job}]`],
        ["POST /jobs/batch", `{"submissions":[{"job":${job}}]}`],
        ["PATCH /job/late", `{"payload":${value},"delay":0}`],
        ["PUT /schedule/a", `{${once},"job":${job}}`],
        ["PUT /schedule/b", `{${once},"flow":{"jobs":[{"job":${job}}]}}`],
        ["POST /work", `{"worker":{"id":"two","leaseMs":3600000,"handlers":[${declaring}]}}`],
        ["POST /work", `{"worker":{"id":"three","leaseMs":3600000,"handlers":[${listing}]}}`],
        ["POST /flow", `{"jobs":[{"job":${job}},{"key":"b","dependsOn":["greet"],"job":${job}}]}`],
      ] as const
    ) {
      await send(line, body);
      await complete(line);
    }
    assert.ok((await complete("the flow's second job")).parents?.includes(value));
    assert.ok((await send("GET /job/late")).includes(`"result":${value}`));
    assert.doesNotMatch(await send("GET /workers"), /schedulePayload/);

    await send("POST /job", '{"name":"greet","id":"main"}');
    const child = { request: '{"name":"greet"}', payload: value };
    const begin = [
      { kind: "call", name: "child", turn: 1, ...child },
      { kind: "signal", name: "go", turn: 1, signal: "go" },
    ];
    const first = await take();
    await worker.report(
      first,
      { kind: "step", name: "step", turn: 1, result: value },
      { kind: "checkpoint", value },
    );
    await worker.report(first, { kind: "waiting", known: 0, begin, awaited: ["signal:1:go"] });
    await complete("a child");
    await pass(500);
    await send("POST /job/main/signal/go", value);
    const { steps = [], waits, checkpoint, ...second } = await take();
    const results = [...steps, ...waits?.ended ?? []].map(({ result }) => result);
    assert.deepEqual([...results, checkpoint], Array(4).fill(value));
    const submitted = [{ ...child, number: 1 }];
    await worker.report(second, { kind: "continued", payload: value, submitted });
    for (const _job of ["continued", "submitted"]) await complete("an end");
  });
}

Deno.test("a node keeps the digits of a worker's error, as text", async () => {
  const { world, until, workerOf } = await protocolNode();
  const send = async (path: string, body?: string) => {
    const sent = body && { method: "POST", body, headers: { "content-type": "application/json" } };
    const request = new Request(`http://localhost${path}`, sent || {});
    return await until((await until(Promise.resolve(world.gateway.fetch(request)))).json());
  };
  await send("/job", '{"name":"greet","id":"a"}');
  const worker = workerOf("one");
  const id = writtenNumber("1970670598291982290");
  const error = { name: "Declined", message: "no", code: id, details: { order: id, bytes: 1e18 } };
  await worker.report(only(await worker.poll(1, 20_000)), {
    kind: "failed",
    error,
    retryable: false,
  });
  const { code, details } = (await send("/job/a")).error;
  assert.deepEqual([code, details], [id.rawJSON, { order: id.rawJSON, bytes: 1e18 }]);
});
