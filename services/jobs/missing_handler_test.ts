import assert from "node:assert/strict";
import type { HandlerInfo, HandlersStatus } from "../../dispatch/executor.ts";
import { missingHandlerExplainer } from "./missing_handler.ts";

const handler = (name: string): HandlerInfo => ({
  name,
  kind: "module",
  isolation: "worker",
  timeoutMs: null,
  file: `${name}.ts`,
});
const STATUS: HandlersStatus = {
  handlers: ["echo", "send-invoice"].map(handler),
  problems: [{
    file: "pay.ts",
    problem: "syntax error",
    handler: null,
    names: ["charge", "refund"],
  }],
  loading: [],
};

Deno.test("missingHandlerExplainer() names the file that is to be mended, or the name that was meant", () => {
  const said = missingHandlerExplainer("a", () => STATUS, () => true);
  assert.equal(said("refund"), 'handler "refund" cannot be loaded on node a: pay.ts: syntax error');
  assert.match(
    said("sendInvoice") ?? "",
    /"sendInvoice"; did you mean "send-invoice"\?/,
  );
  assert.match(
    said("report") ?? "",
    /no node or connected worker has the handler "report"; the job runs once a worker/,
  );
  assert.match(said("echo") ?? "", /node a has it, but does not run jobs/);
  const loading = missingHandlerExplainer(
    "a",
    () => ({ ...STATUS, loading: ["slow.ts"] }),
    () => true,
  );
  assert.match(loading("report") ?? "", /still being loaded: slow\.ts/);
});

Deno.test("missingHandlerExplainer() looks once, and only when somebody asks", () => {
  let looks = 0;
  const said = missingHandlerExplainer("a", () => (looks++, STATUS), () => true);
  assert.equal(looks, 0);
  for (const name of ["x", "y", "x"]) said(name);
  assert.equal(looks, 1);
});

Deno.test("a job for a broker without a connection is told what its handler needs", () => {
  const said = missingHandlerExplainer("a", () => STATUS, () => true);
  assert.match(`${said("kafka")}`, /the built-in one needs a connection of the type kafka/);
});
