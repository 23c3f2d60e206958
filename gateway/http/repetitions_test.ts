import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { RequestReceipts } from "../../services/requests/request_receipts.ts";
import type { Caller } from "../auth/access_requirements.ts";
import { FakeSystem } from "../testing/fake_system.ts";
import { Problem } from "./problem.ts";
import { withRepetitions } from "./repetitions.ts";
import type { Route, RouteRequest } from "./route.ts";

/** A command that answers with the number of its effects. */
function command() {
  const system = new FakeSystem(0);
  let effects = 0;
  const plain = { id: "trigger", repetition: "first-answer", handle: () => ++effects };
  const requests = new RequestReceipts(system, { wallMs: () => 0 });
  const { handle } = withRepetitions(plain as unknown as Route, requests);
  const send = async (principal: object = { name: "ci", namespaces: null }) => {
    const request = { params: { id: "nightly" }, headers: { "Idempotency-Key": "a" } };
    const answer = await handle(request as unknown as RouteRequest, { principal } as Caller);
    return answer instanceof Problem ? answer.status : "answered";
  };
  return { system, send, effects: () => effects };
}

Deno.test("tries at the same moment have one effect (requests.RR1)", async () => {
  const { send, effects } = command();
  await Promise.all([send(), send(), send()]);
  assert.deepEqual([await send(), effects()], ["answered", 1]);
});

Deno.test("a command whose end was never stored is not done again (requests.RR1)", async () => {
  const { system, send, effects } = command();
  const create = system.create.bind(system);
  const gone = new Fault("store.apply", "unavailable", { message: "gone" });
  system.create = (draft) => effects() > 0 ? Promise.reject(gone) : create(draft);
  assert.equal(await send(), "answered");
  system.create = create;
  assert.deepEqual([await send(), effects()], [504, 1]);
});

Deno.test("a caller of the same name with other namespaces doesn't get the first answer", async () => {
  const { send, effects } = command();
  const as = (...namespaces: string[]) => send({ name: "jwt:portal", namespaces });
  const answers = [await as("shop", "mail"), await as("bank"), await as("mail", "shop")];
  assert.deepEqual([answers, effects()], [["answered", 422, "answered"], 1]);
});
