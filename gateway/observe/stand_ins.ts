/**
 * StandIns: what observers get in place of values, and the refusal of those when they are sent back.
 *
 * Intuition: an absent value passes for an empty one, and so does a text or an object once it is spread or decoded. A list
 * doesn't decode as anything else, and its item survives copying, spreading and wrapping, so the node recognises it.
 * @module
 */
import { hasStandIn, HIDDEN_TEXT, STAND_IN_RULE } from "../../actors/job/stand_in.ts";
import type { FieldError } from "../schemas/field_errors.ts";
import type { StandIn } from "./view.ts";

/** For a payload, a body or a step's result. It doesn't tell whether that is null. */
export const VALUE: StandIn = () => [HIDDEN_TEXT];

/** For the result of a job or of an entry of its timeline, which only a completed one has. */
export const RESULT: StandIn = (_, { state, kind }) =>
  state === "completed" && kind !== "sleep" ? [HIDDEN_TEXT] : null;

/** For a value that is null until a handler sets it. */
export const VALUE_IF_SET: StandIn = (value) => value === null ? null : [HIDDEN_TEXT];

/** For a text that may quote a value. */
export const MESSAGE: StandIn = (value) => value === null ? null : "(message hidden)";

/** Why the JSON `text` can't be stored as the field at `path`; undefined: it has no stand-in. */
export function standInError(path: string, text: string): FieldError | undefined {
  return hasStandIn(text) ? { path, message: STAND_IN_RULE, code: "invalid" } : undefined;
}
