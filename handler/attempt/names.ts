/**
 * Names: the client and `ctx` take a definition in place of its name. Other values pass, for their caller to refuse.
 * @module
 */

export function handlerName(handler: unknown): string {
  if (typeof handler === "string") return handler;
  const { name, run } = Object(handler);
  return typeof run === "function" ? name : handler as string;
}

export function signalName(signal: unknown): string {
  const { name, kind } = Object(signal);
  return kind === "signal" ? name : signal as string;
}
