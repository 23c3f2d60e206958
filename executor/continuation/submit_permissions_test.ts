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

Deno.test("all other handlers may be submitted by all", () => {
  for (const name of ["echo", "send-invoice"]) {
    assert.equal(whyMayNotSubmit({ name, payload: "null" }, NONE), null);
  }
});
