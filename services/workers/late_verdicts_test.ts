import assert from "node:assert/strict";
import type { Report, Verdict } from "../../dispatch/workers/protocol.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { LateVerdicts } from "./late_verdicts.ts";

const SENDER = { id: "w", key: { name: "k", namespaces: null, handlers: null } };
const LOG: Report = { kind: "log", token: "t", seq: 1, lines: ["a"] };
const END: Report = { kind: "end", token: "t", outcome: { kind: "ok", result: "null" } };

/** The supervisor takes 1.2 s, and gives these verdicts in turn, and then `ok`. */
function setup(...verdicts: Verdict[]) {
  const clock = new VirtualClock();
  const late = new LateVerdicts(clock);
  const asked: string[] = [];
  const ask = (reports: readonly Report[]) => {
    asked.push(`${reports.map(({ kind }) => kind)} at ${clock.monotonicMs() - beganMs}`);
    const answer = reports.map((): Verdict => verdicts.shift() ?? { verdict: "ok" });
    return new Promise<Verdict[]>((resolve) => clock.after(1_200, () => resolve(answer)));
  };
  const beganMs = clock.monotonicMs();
  const send = async (...reports: Report[]) => {
    let answer = "none";
    void late.of(SENDER, reports, ask).then((all) =>
      answer = all.map(({ verdict }) => verdict).join()
    );
    await clock.pass(700);
    return answer;
  };
  return { asked, send };
}

Deno.test("a slow verdict is put off, and comes with a repetition (workers.LV1)", async () => {
  const { asked, send } = setup({ verdict: "refused", message: "no" });
  assert.equal(await send(LOG, END), "retry,retry");
  await send({ ...END, token: "other" });
  assert.equal(await send(LOG, END), "refused,ok");
  assert.deepEqual(asked, ["log,end at 0", "end at 700"]);
});

Deno.test("a later report waits for an earlier one, which may have been lost (workers.LV2)", async () => {
  const { asked, send } = setup({ verdict: "retry", message: "lost" });
  await send(LOG);
  const answers = [await send(LOG, END), await send(LOG, END), await send(LOG, END)];
  assert.deepEqual(answers, ["retry,retry", "retry,retry", "ok,ok"]);
  assert.deepEqual(asked, ["log at 0", "log,end at 1200"]);
});

Deno.test("repetitions that have been answered don't queue up (workers.LV3)", async () => {
  const clock = new VirtualClock();
  const late = new LateVerdicts(clock);
  let asks = 0;
  const timeOut = () => {
    asks++;
    return new Promise<Verdict[]>((resolve) =>
      clock.after(5_000, () => resolve([{ verdict: "retry", message: "lost" }]))
    );
  };
  for (let repeats = 0; repeats < 6; repeats++) {
    void late.of(SENDER, [END], timeOut);
    await clock.pass(750);
  }
  await clock.pass(60_000);
  assert.equal(asks, 1);
});

Deno.test("a report without a number waits for its verdict", async () => {
  assert.equal(await setup().send({ ...LOG, seq: undefined }), "none");
});
