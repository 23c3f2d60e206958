/**
 * HiddenValues: keeps a program with the scope `observe` from taking a stand-in for a value, or a hidden field for an
 * absent one.
 * @module
 */
import { valuesRefusal } from "./failures.ts";

const OF_JOBS = "result checkpoint status metadata uniqueKey collected stream traceContext";
const OF_ERRORS = "code details stack";

/** `value`, which was read from `text`. It still prints and serializes, but reading a hidden field throws. */
export function withGuardedStandIns(value: unknown, text: string): unknown {
  // Only observers' answers have the mark. In any other, such words are the user's own.
  if (text.includes('"valuesHidden":true') && /\((message )?hidden/.test(text)) guard(value);
  return value;
}

function guard(value: unknown): void {
  if (typeof value !== "object" || value === null) return;
  Object.values(value).forEach(guard);
  if (Array.isArray(value)) return;
  const sent: Record<string, unknown> = { ...value };
  const hidden = Object.keys(sent).filter((name) =>
    (sent[name] as unknown[] | null)?.[0] === "(hidden from the scope observe)"
  );
  if (sent["valuesHidden"] && sent["payload"]) hidden.push(...OF_JOBS.split(" "));
  if (sent["message"] === "(message hidden)") hidden.push(...OF_ERRORS.split(" "));
  for (const name of hidden) {
    Object.defineProperty(value, name, {
      get() {
        throw valuesRefusal(`the field ${name} is`);
      },
    });
  }
  if (hidden.length > 0) Object.defineProperty(value, "toJSON", { value: () => sent });
}
