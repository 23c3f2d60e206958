/**
 * Connection: how a command reaches the node that it asks.
 * @module
 */
import { parseAsWritten } from "../runtime/json/numbers.ts";
import {
  type AnyHandlers,
  type Client,
  createClient,
  UnreachableError,
} from "../sdk/typescript/client.ts";
import { addressOf, type RequesterOptions } from "../sdk/typescript/client/requester.ts";
import type { Answer, GlobalArguments, RequestPlan } from "./command.ts";
import { chosenKey } from "./credentials.ts";
import type { World } from "./world.ts";

/** Where a node is asked when nobody says. */
export const URL_DEFAULT = "http://127.0.0.1:8080";

/**
 * The address of a node as people give it: with its path, where a proxy serves it below one; without `http://` too; or
 * as a browser shows the dashboard or the pages of the API. Throws when it is none.
 */
export function nodeUrl(given: string): string {
  const url = /^[a-z][a-z0-9+.-]*:\/\//i.test(given) ? given : `http://${given}`;
  const parsed = URL.parse(url);
  if (parsed === null || !/^https?:$/.test(parsed.protocol)) {
    throw new Error(`${given} is not a valid node URL: use http://HOST:PORT`);
  }
  return url.replace(/[?#].*$/s, "").replace(/\/docs\/?$/, "").replace(/\/+$/, "");
}

/** The header with the key, if there is one. Throws when a key is named that is none. */
function keyHeader(
  asking: GlobalArguments,
  world: Pick<World, "env" | "readText">,
): Readonly<Record<string, string>> {
  const key = keyOf(asking, world);
  return key === undefined ? {} : { authorization: `Bearer ${key}` };
}

/** One request, and the text of whatever answers it. Rejects with an UnreachableError when nothing does. */
export async function exchange(
  plan:
    & GlobalArguments
    & Pick<RequestPlan, "path">
    & Partial<Pick<RequestPlan, "method" | "headers" | "body">>,
  world: World,
): Promise<{ readonly response: Response; readonly text: string }> {
  const headers = { ...plan.headers, ...keyHeader(plan, world) };
  const url = nodeUrl(plan.url);
  try {
    const response = await world.fetch(addressOf(url, plan.path), {
      method: plan.method ?? "GET",
      headers,
      // A key is for the node that was asked, not for whom it points to.
      redirect: "manual",
      ...(plan.body != null && { body: plan.body }),
    });
    return { response, text: await response.text() };
  } catch (error) {
    throw new UnreachableError(plan.url, error);
  }
}

/** A client for what is more than one request. Throws when a key is named that is none. */
export function connect(asking: GlobalArguments, world: World): Client<AnyHandlers> {
  return createClient(clientOptions(asking, world));
}

/** The options of that client. */
export function clientOptions(asking: GlobalArguments, world: World): RequesterOptions {
  const key = keyOf(asking, world);
  return {
    url: nodeUrl(asking.url),
    fetch: world.fetch,
    wait: world.wait,
    bigint: true,
    ...(key !== undefined && { key }),
  };
}

/** Throws when a key is named that is none. */
export function keyOf(
  { credentials }: Pick<GlobalArguments, "credentials">,
  { env, readText }: Pick<World, "env" | "readText">,
): string | undefined {
  const [ORRERY_KEY, ORRERY_KEY_FILE] = [env("ORRERY_KEY"), env("ORRERY_KEY_FILE")];
  return chosenKey(credentials, { ORRERY_KEY, ORRERY_KEY_FILE }, readText);
}

/** Payloads and results are shown digit by digit. */
export function readAnswer(text: string, url: string): Answer {
  try {
    return parseAsWritten(text) as Answer;
  } catch {
    throw new UnreachableError(url, new Error("the server at that address is not an Orrery node"));
  }
}
