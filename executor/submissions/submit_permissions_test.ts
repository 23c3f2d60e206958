import assert from "node:assert/strict";
import { whyMayNotSubmit } from "./submit_permissions.ts";

const NONE = { net: false, run: false };

Deno.test("a handler submits http jobs only if it may reach any host itself: they follow redirects", () => {
  const job = { name: "http", payload: '{"url":"https://a.example/"}' };
  assert.equal(whyMayNotSubmit(job, { ...NONE, net: true }), null);
  for (const net of [false, ["a.example"]]) {
    assert.match(whyMayNotSubmit(job, { ...NONE, net }) ?? "", /needs the permission `net: true`/);
  }
});

Deno.test("a handler submits only commands that it may run itself", () => {
  const job = { name: "command", payload: '{"argv":["git","fetch"]}' };
  for (const run of [true, ["git"]]) assert.equal(whyMayNotSubmit(job, { ...NONE, run }), null);
  for (const run of [false, ["gi", "deno"]]) {
    assert.match(
      whyMayNotSubmit(job, { ...NONE, run }) ?? "",
      /needs the permission `run: \["git"\]`/,
    );
  }
  for (const payload of ["null", "1", "{}", '{"argv":[]}', '{"argv":"git"}']) {
    assert.ok(whyMayNotSubmit({ ...job, payload }, { ...NONE, run: ["git"] }), payload);
  }
});

Deno.test("a handler has a built-in job publish only to a broker that it may reach itself", () => {
  const why = (net: boolean | string[], hosts = ["one:9092", "two:9092"]) =>
    whyMayNotSubmit({ name: "kafka", payload: "{}" }, { ...NONE, net }, () => ({
      hostsOf: () => hosts,
    }));
  for (const net of [true, ["one:9092"], ["two"]]) assert.equal(why(net), null);
  for (const net of [false, ["one:443"], ["three"]]) {
    assert.match(why(net) ?? "", /needs the permission `net: \["one:9092"\]`/);
  }
  assert.match(why(["one"], []) ?? "", /names no connection/);
});

Deno.test("all other handlers may be submitted by all, also a user's own `kafka`", () => {
  for (const name of ["echo", "send-invoice", "kafka"]) {
    assert.equal(whyMayNotSubmit({ name, payload: "null" }, NONE), null);
  }
});
