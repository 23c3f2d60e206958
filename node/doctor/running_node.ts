/**
 * RunningNode: reads from the API of the node that runs at the configuration's address, if one does.
 * @module
 */
import { formatEndpoint, isWildcard } from "../../config/endpoint.ts";
import type { Config } from "../../config/schema.ts";
import { isInUse } from "./network.ts";

const ANSWER_MS = 5_000;

export interface RunningNode {
  readonly url: string;
  /** False: another program may have that port, and must not get a key. */
  readonly isRunning: boolean;
  /** The body of the answer. Rejects unless its status is a success. */
  readonly read: (path: string, key?: string) => Promise<string>;
}

export async function runningNode(node: Config["node"]): Promise<RunningNode> {
  const url = urlOf(node);
  const read = async (path: string, key?: string) => {
    const answer = await fetch(url + path, {
      headers: key ? { authorization: `Bearer ${key}` } : {},
      redirect: "manual",
      signal: AbortSignal.timeout(ANSWER_MS),
    });
    const text = await answer.text();
    if (!answer.ok) throw new Error(`${url}${path} has the status ${answer.status}`);
    return text;
  };
  const isRunning = isInUse(node.http) &&
    await read("/healthz").then((text) => text.includes('"alive"'), () => false);
  return { url, isRunning, read };
}

function urlOf({ hosts, http, tls }: Config["node"]): string {
  const address = formatEndpoint(isWildcard(http.host) ? { ...http, host: "localhost" } : http);
  return tls === null ? `http://${address}` : hosts.publicUrl ?? `https://${address}`;
}
