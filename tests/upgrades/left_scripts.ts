/**
 * LeftScripts: jobs that a release's worker leaves waiting for the signal `go`, in every language.
 * @module
 */
import { type Action, CHECKPOINT, FAIL, say, type Scene, step } from "../sdk/conformance/scene.ts";
import type { Release } from "../support/previous_release.ts";

export interface LeftScript {
  readonly actions: readonly Action[];
  /** What the old worker says, and what the new one. */
  readonly said: readonly [before: readonly string[], after: readonly string[]];
  /** The signals that it gets, in order. */
  readonly signals: readonly string[];
  /** How many jobs it has submitted in the end. */
  readonly submitted: number;
}

const loud = (name: string, ...more: Action[]) => step(name, say(name), ...more);
const signal = (signal: string): Action => ({ op: "wait", kind: "signal", signal });
const GO_ON = [signal("go"), loud("ship")];

/** By label. */
export function leftScripts(scene: Scene, version: Release): Readonly<Record<string, LeftScript>> {
  const plain = { signals: ["go"], submitted: 0 };
  const race = { op: "race", of: [signal("vote"), { op: "wait", kind: "sleep", ms: 1 }] };
  const submit = { op: "submit", name: scene.name("echo"), queue: scene.queue, payload: 1 };
  const charge = [say("charge"), CHECKPOINT].map((action) => ({ ...action, fresh: true }));
  return {
    caught: {
      ...plain,
      actions: [{ op: "rescue", do: [loud("pay", FAIL), loud("thank")] }, loud("remind"), ...GO_ON],
      said: [["pay", "remind"], ["ship"]],
    },
    race: {
      ...plain,
      actions: [race, loud("remind"), ...GO_ON, signal("vote"), loud("count")],
      signals: ["vote", "go"],
      said: [["remind"], ["ship", "count"]],
    },
    submit: { ...plain, actions: [submit, ...GO_ON], said: [[], ["ship"]], submitted: 1 },
    // Version 0.4.0 has deleted the flag before the job waits.
    ...(version !== "0.4.0" && {
      flag: {
        ...plain,
        actions: [loud("load"), ...charge, ...GO_ON],
        said: [["load", "charge"], ["ship"]],
      },
    }),
  };
}
