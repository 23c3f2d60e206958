/**
 * HiddenValues: what the command line says to a key with the scope `observe`, which sees jobs without their values.
 * @module
 */
import type { ProblemDocument } from "../sdk/typescript/client/failures.ts";
import type { Answer, GlobalArguments } from "./command.ts";
import { exchange } from "./connection.ts";
import type { World } from "./world.ts";

/** A note for standard error if the answer, or a thing that it lists, has come without its values. */
export function hiddenValuesNotes(answer: Answer): string[] {
  const things = [answer, ...Object.values(answer).filter(Array.isArray).flat()];
  return things.some((thing) => thing?.valuesHidden === true)
    ? ["values are hidden: payloads, results and errors' messages need a key with the scope read"]
    : [];
}

/** A line for the refusal of a key whose scopes the node doesn't know, because that refusal asks for the wrong cure. */
export async function olderNodeHint(
  { status, detail }: ProblemDocument,
  plan: GlobalArguments,
  world: World,
): Promise<string> {
  if (status !== 403 || !detail?.includes("needs the scope read") || detail.includes("observe")) {
    return "";
  }
  const scopes = await exchange({
    ...plan,
    path: "/me",
    method: "GET",
    headers: {},
    body: null,
  }, world)
    .then(({ text }) => JSON.parse(text).scopes).catch(() => undefined);
  return scopes?.length === 0
    ? "\nThis node knows none of the key's scopes. If the key has the scope observe, the node is " +
      "older than 0.10.0: use a newer node, or upgrade this one."
    : "";
}
