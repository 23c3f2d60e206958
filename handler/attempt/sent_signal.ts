/**
 * SentSignal: the option `signal` of a submission, as the client sends it.
 * @module
 */
import { signalName } from "./names.ts";

/** The option as the API takes it; undefined: there is none, or it is the `AbortSignal` that has the same name. */
export function sentSignalOf(options: unknown): object | undefined {
  const { signal } = Object(options);
  if (signal == null || signal.throwIfAborted) return undefined;
  // What is no object passes, for the node to refuse.
  return typeof signal === "object" ? { ...signal, name: signalName(signal.name) } : signal;
}
