import assert from "node:assert/strict";
import type { ReducerContext } from "../../../runtime/actor/behaviour.ts";
import { NO_SETTINGS, settingsBehaviour } from "./behaviour.ts";

Deno.test("one team's silences leave room for another's", () => {
  let state = NO_SETTINGS;
  const silence = (name: string) => {
    const message = {
      kind: "silence",
      silence: { name, untilMs: 1, note: "x".repeat(500) },
    } as const;
    const step = settingsBehaviour.receive(state, message, { nowMs: 0 } as ReducerContext);
    state = step.state;
    return step.reply?.kind;
  };
  const outcomes = Array.from({ length: 300 }, (_, at) => silence(`red.${at}~a`));
  assert.deepEqual([outcomes.at(-1), silence("blue.mail~a")], ["refused", "done"]);
});
