/**
 * SignalRequest: the option `signal` of a submission, and what it can't be used with.
 * @module
 */
import { SIGNAL_NAME, SIGNAL_NAME_RULE } from "../../actors/job/attempt/waits.ts";
import type { KeySignal } from "../../actors/unique/spec.ts";
import { z } from "../../deps.ts";
import { JsonPart } from "../../runtime/json/part.ts";
import { exceedsBytes, utf8Bytes } from "../../runtime/json/text.ts";
import { standInError } from "../observe/stand_ins.ts";
import { type Checked, type FieldError, refused } from "../schemas/validate.ts";

/** A signal waits in its job's head, which is written at every change. So does the payload for the job's successor. */
export const SIGNAL_BYTES_MAX = 64 * 1024;

export const signalOption = z.strictObject({
  name: z.string().regex(SIGNAL_NAME, SIGNAL_NAME_RULE).meta({ examples: ["add"] }),
  body: z.unknown().optional().meta({ description: "Any JSON of up to 64 KiB; by default null." }),
}).optional().meta({
  description:
    "With `unique.key`: sends this signal to the key's job, which is created if there is none. If " +
    "that job ends without reading it, a new job gets it, unless a person has cancelled it.",
});

/** Options of `unique` that give a key to another job while the first one may still have signals. */
const OTHER_RULES = ["window", "ifDelayed", "ifRunning", "ifFailed", "extend"] as const;

const SEND_LATER = "To send it later, submit a delayed job that sends it";
const DECLARE_IT = "To give it to each job of the key, declare it in the handler";

/** Options that read as if they were about the one signal, and what to do instead. */
const JOB_TERMS = {
  delay: SEND_LATER,
  runAt: SEND_LATER,
  expires: `Put the time into the signal's body, and let the handler check it. ${DECLARE_IT}`,
  priority: `Signals are received in their order. ${DECLARE_IT}`,
  sla: DECLARE_IT,
};

type Beside = { readonly [Name in keyof typeof JOB_TERMS | "id"]?: unknown } & {
  readonly unique?:
    | { readonly [Name in typeof OTHER_RULES[number] | "onConflict" | "shared"]?: unknown }
    | undefined;
};

/** Refuses the options beside a `signal` that have no meaning there. */
export function checkSignal(
  request: Beside,
  refuse: (path: string, message: string) => void,
): void {
  const { unique, id } = request;
  if (unique === undefined) {
    return refuse(
      "signal",
      "needs unique.key, which names the job that gets it. To signal a job by its id, use " +
        "POST /job/{id}/signal/{name}",
    );
  }
  if (id !== undefined) {
    refuse("id", "can't be used with signal, because the key may need several jobs in a row");
  }
  for (const [name, advice] of Object.entries(JOB_TERMS)) {
    if (request[name as keyof Beside] === undefined) continue;
    const why = "it would apply to a whole job with the signals of others, and not to this one";
    refuse(name, `can't be used with signal, because ${why}. ${advice}`);
  }
  if (unique.shared) {
    refuse("unique", "shared can't be used with signal, which is for one handler: remove it");
  }
  const { onConflict = "keep" } = unique;
  const other = onConflict === "keep"
    ? OTHER_RULES.find((name) => unique[name] !== undefined && unique[name] !== false)
    : `onConflict: ${onConflict}`;
  if (other === undefined) return;
  refuse(
    "unique",
    `${other} can't be used with signal: the key's job gets the signal as long as it hasn't ` +
      "ended, and afterwards a new job does",
  );
}

/** The signal of a validated request, or why it is refused. The nesting of its body must be bounded. */
export function keySignalOf(
  { name, body = null }: NonNullable<z.output<typeof signalOption>>,
): Checked<KeySignal> {
  const text = body instanceof JsonPart ? body.text : JSON.stringify(body);
  const hidden = standInError("signal.body", text);
  if (hidden !== undefined) return { ok: false, errors: [hidden] };
  return exceedsBytes(text, SIGNAL_BYTES_MAX)
    ? refused("signal.body", sizeRule(text), "too-large")
    : { ok: true, value: { name, body: text } };
}

/** `payload` is JSON text. */
export function payloadErrorsBesideSignal(payload: string): readonly FieldError[] {
  if (!exceedsBytes(payload, SIGNAL_BYTES_MAX)) return [];
  return refused("payload", `with a signal, it ${sizeRule(payload)}`, "too-large").errors;
}

function sizeRule(text: string): string {
  return `must be at most ${SIGNAL_BYTES_MAX} bytes of JSON, but has ${utf8Bytes(text)}`;
}
