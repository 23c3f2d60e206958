/** A worker's handler that has the name of one of the node's. */
import assert from "node:assert/strict";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";

Deno.test("the node warns once of each handler of workers that one of its own hides", async () => {
  const lines: string[] = [];
  const world = makeWorld({
    handlers: [{ name: "mail", run() {} }],
    config: {},
    startMs: Date.parse("2027-01-01T00:00:00Z"),
    log: (_level, text, fields) =>
      void (fields?.event === "worker.hidden-handler" && lines.push(text)),
  });
  const time = new TimeKeeper(world, { patienceMs: 100 });
  const connect = async (id: string, names: string[]) => {
    const body = JSON.stringify({ worker: { id, handlers: names.map((name) => ({ name })) } });
    const request = { method: "POST", body, headers: { "content-type": "application/json" } };
    assert.equal((await time.fetch(new Request("http://localhost/work", request))).status, 200);
    return lines.splice(0).map((line) => line.split(" jobs")[0]);
  };
  assert.deepEqual(await connect("a", ["resize"]), []);
  assert.deepEqual(await connect("b", ["resize", "mail", "echo"]), [
    "the worker b gets no mail",
    "the worker b gets no echo",
  ]);
  assert.deepEqual(await connect("c", ["mail"]), []);
});
