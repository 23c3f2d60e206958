import assert from "node:assert/strict";
import { NodeMonitor, type ObservedMember } from "./node_monitor.ts";

/** What is told after each state of node b. A state that begins with "b" is an exclusion with that subject. */
function told(...states: string[]): string[] {
  const monitor = new NodeMonitor();
  const own = { name: "a", boot: "a1", state: "alive" } as const;
  monitor.check([own], 0);
  return states.map((state, at) => {
    const seen = state.startsWith("b")
      ? { state: "left", excluded: { subject: state } }
      : { state };
    const others = state === "" ? [] : [{ name: "b", boot: "b1", ...seen } as ObservedMember];
    return monitor.check([own, ...others], at).map((one) => `${one.status} ${one.subject}`).join();
  });
}

Deno.test("an excluded member alerts once, until it is back or has left in order", () => {
  assert.deepEqual(told("b", "b", "suspect", "alive"), ["firing b", "", "", "resolved b"]);
  assert.deepEqual(told("b", "dead", "dead"), ["firing b", "", ""]);
  assert.deepEqual(told("b", "left"), ["firing b", "resolved b"]);
});

Deno.test("a stray's alert ends with it, and leaves the member of its name alone", () => {
  for (const end of ["", "dead"]) {
    assert.deepEqual(told("suspect", "b (x)", end, end), [
      "",
      "firing b (x)",
      "resolved b (x)",
      "",
    ]);
  }
});

/** The ids of the alerts after each state of node b, a minute apart, while its session is lapsed. */
function lost(...states: string[]): string[] {
  const monitor = new NodeMonitor();
  return states.map((state, at) => {
    const own = { name: "a", boot: "a1", state: "alive" } as const;
    const others = state === "" ? [] : [{ name: "b", boot: "b1", state } as ObservedMember];
    return monitor.check([own, ...others], at * 60_000, [{
      node: "b",
      boot: "b1",
      leaseUntilMs: 0,
    }])
      .flatMap(({ status, id }) => status === "firing" ? id : []).join();
  });
}

Deno.test("a lapsed session alerts once, under the id that a witness gives", () => {
  const id = "node/b1/firing/0";
  assert.deepEqual(lost("", "", ""), ["", id, ""]);
  assert.deepEqual(lost("alive", "alive", "dead", "dead", ""), ["", "", id, "", ""]);
});

Deno.test("a lapsed session doesn't alert if its node answers, or has left in order", () => {
  assert.deepEqual(lost("", "alive", "alive"), ["", "", ""]);
  assert.deepEqual(lost("left", "", ""), ["", "", ""]);
});

Deno.test("the cause of an exclusion is told once, also if it is found later", () => {
  const monitor = new NodeMonitor();
  const told = [false, false, true, false, true].flatMap((hasCause, at) => {
    const excluded = { subject: "b", message: `look ${at}`, hasCause };
    return monitor.check([{ name: "b", boot: "b1", state: "left", excluded }], at);
  });
  assert.deepEqual(told.map(({ message }) => message), ["look 0", "look 2"]);
  assert.notEqual(told[0]?.id, told[1]?.id);
});
