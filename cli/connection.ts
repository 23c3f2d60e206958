/**
 * Connection: how a command reaches the node that it asks.
 * @module
 */
import { parseAsWritten } from "../runtime/json/numbers.ts";
import { isLoopback } from "../runtime/http/addresses.ts";
import {
  type AnyHandlers,
  type Client,
  createClient,
  UnreachableError,
} from "../sdk/typescript/client.ts";
import { Addresses } from "../sdk/typescript/client/addresses.ts";
import { isForeign, noNode, problemOf } from "../sdk/typescript/client/failures.ts";
import { isNodeAnswer } from "../sdk/typescript/client/node_answers.ts";
import { addressOf, askReady, type ClientOptions } from "../sdk/typescript/client/requester.ts";
import { wasNotSent } from "../sdk/typescript/client/retry_age.ts";
import { fetchTransport } from "../sdk/typescript/client/transport.ts";
import type { Answer, GlobalArguments, RequestPlan } from "./command.ts";
import { chosenKey } from "./credentials.ts";
import type { World } from "./world.ts";

/** Where a node is asked when nobody says. */
export const URL_DEFAULT = "http://127.0.0.1:8080";

const SCHEME = /^[a-z][a-z0-9+.-]*:\/\//i;

/**
 * The address of a node as people give it: with its path, where a proxy serves it below one; without `http://` too; or
 * as a browser shows the dashboard or the pages of the API. Throws when it is none.
 */
function nodeUrl(given: string): string {
  const url = SCHEME.test(given) ? given : `http://${given}`;
  const parsed = URL.parse(url);
  if (parsed === null || /[\s/],\s*$/.test(url) || !/^https?:$/.test(parsed.protocol)) {
    throw new Error(`${given} is not a valid node URL: use http://HOST:PORT`);
  }
  return url.replace(/[?#].*$/s, "").replace(/\/docs\/?$/, "").replace(/\/+$/, "");
}

/** The addresses in `--url`. A comma in a path or a password separates nothing, unless a scheme follows it. */
export function nodeUrls(given: string): string[] {
  return partsOf(given).map(nodeUrl);
}

function partsOf(given: string): string[] {
  return given.split(/\s*,\s*(?=https?:\/\/)/i)
    .flatMap((part) => /[/@]/.test(part.replace("://", "")) ? part : part.split(/\s*,\s*/));
}

/** Throws if a key or password would go to another machine in plain text, only because no scheme was written. */
function refuseAssumedHttp(given: string, hasKey: boolean): void {
  for (const part of partsOf(given).filter((one) => !SCHEME.test(one))) {
    const { host, hostname, password } = new URL(nodeUrl(part));
    if (!hasKey && password === "" || isLoopback(hostname)) continue;
    throw new Error(
      `the ${hasKey ? "key" : "password"} would go to ${host} without TLS: begin the address ` +
        "with https://, or with http:// if the network is trusted",
    );
  }
}

/** By `--url`: the requests of one command keep to the node that they have found. */
const ADDRESSES = new WeakMap<World, Map<string, Addresses>>();

function addressesIn(given: string, world: World): Addresses {
  const known = ADDRESSES.get(world) ?? new Map<string, Addresses>();
  const addresses = known.get(given) ??
    new Addresses(nodeUrls(given), (url) => askReady(fetchTransport(world.fetch), url));
  ADDRESSES.set(world, known.set(given, addresses));
  return addresses;
}

/** The header with the key, if there is one. Throws when a key is named that is none. */
function keyHeader(
  asking: GlobalArguments,
  world: Pick<World, "env" | "readText">,
): Readonly<Record<string, string>> {
  const key = keyOf(asking, world);
  return key === undefined ? {} : { authorization: `Bearer ${key}` };
}

/**
 * One request, and the text of whatever answers it. Rejects with an UnreachableError when nothing does. It goes to a
 * further node only if it reads, or if the one before hasn't accepted it.
 */
export async function exchange(
  plan:
    & GlobalArguments
    & Pick<RequestPlan, "path">
    & Partial<Pick<RequestPlan, "method" | "headers" | "body">>,
  world: World,
): Promise<{ readonly response: Response; readonly text: string }> {
  const headers = { ...plan.headers, ...keyHeader(plan, world) };
  const { method = "GET" } = plan;
  const addresses = addressesIn(plan.url, world);
  for (let left = addresses.urls.length - 1;; left--) {
    await addresses.choosing();
    const request = new AbortController();
    const visit = addresses.visit({ giveUp: (reason) => request.abort(reason), isStream: false });
    try {
      const response = await world.fetch(addressOf(visit.url, plan.path), {
        method,
        ...(addresses.areSeveral && { signal: request.signal }),
        headers,
        // A key is for the node that was asked, not for whom it points to.
        redirect: "manual",
        ...(plan.body != null && { body: plan.body }),
      });
      const text = await response.text();
      const isNoNode = response.ok
        ? isPage(plan, response, text) ?? addresses.areSeveral
        : isForeign(problemOf(response, text)) && await addresses.leaves(visit.url);
      if (isNoNode) throw noNode(response.status);
      visit.end();
      if (response.status === 503 && left > 0) await addresses.check();
      if (response.status !== 503 || left === 0 || addresses.url === visit.url) {
        return { response, text };
      }
    } catch (error) {
      visit.end("failed");
      if (left > 0 && (method === "GET" || wasNotSent(error))) continue;
      throw new UnreachableError(addresses.areSeveral ? visit.url : plan.url, error);
    }
  }
}

/** Tells whether a success isn't a node's, as a maintenance page. Undefined: it isn't JSON, which its reader reports. */
function isPage(
  { method, path }: { readonly method?: string; readonly path: string },
  { status }: Response,
  text: string,
): boolean | undefined {
  if (status === 204 && method === "DELETE") return false;
  if (path === "/metrics") return !text.includes("# TYPE orrery_");
  try {
    return !isNodeAnswer(path, status === 204 ? null : JSON.parse(text));
  } catch {
    return undefined;
  }
}

/** A client for what is more than one request. Throws when a key is named that is none. */
export function connect(asking: GlobalArguments, world: World): Client<AnyHandlers> {
  return createClient(clientOptions(asking, world));
}

/** The options of that client. */
export function clientOptions(asking: GlobalArguments, world: World): ClientOptions {
  const key = keyOf(asking, world);
  return {
    url: nodeUrls(asking.url),
    fetch: world.fetch,
    wait: world.wait,
    ...(key !== undefined && { key }),
  };
}

/** Throws when a key is named that is none, or must not go to `url`. */
export function keyOf(
  { credentials, url }: Pick<GlobalArguments, "credentials" | "url">,
  { env, readText }: Pick<World, "env" | "readText">,
): string | undefined {
  const [ORRERY_KEY, ORRERY_KEY_FILE] = [env("ORRERY_KEY"), env("ORRERY_KEY_FILE")];
  const key = chosenKey(credentials, { ORRERY_KEY, ORRERY_KEY_FILE }, readText);
  refuseAssumedHttp(url, key !== undefined);
  return key;
}

/** Payloads and results are shown digit by digit. */
export function readAnswer(text: string, url: string): Answer {
  try {
    return parseAsWritten(text) as Answer;
  } catch {
    throw new UnreachableError(url, new Error("the server at that address is not an Orrery node"));
  }
}
