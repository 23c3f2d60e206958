/**
 * Stores: asks a worker's addresses for their stores, by the same means as its other requests.
 * @module
 */
import * as http from "node:http";
import * as https from "node:https";
import { checkServerIdentity } from "node:tls";
import { serverCheck } from "../../../runtime/server_check_driver.ts";
import { PAUSE_MS_MIN, type ReadyAnswer, storeComparison } from "../client/stores.ts";
import type { Settings } from "./settings.ts";
import { untraced } from "./spans.ts";

const ANSWER_MS_MAX = 10_000;

/** Warns if the addresses have different stores. The returned function gives up what hasn't been answered. */
export function checkStores({ urls, warn }: Pick<Settings, "urls" | "warn">): () => void {
  if (urls.length < 2) return () => {};
  const asked = new Set<http.ClientRequest>();
  const storeOf = (url: string) =>
    new Promise<ReadyAnswer>((resolve, reject) => {
      const address = new URL(`${url.replace(/\/+$/, "")}/readyz`);
      const { get } = address.protocol === "https:" ? https : http;
      const options = { agent: false, checkServerIdentity: serverCheck(checkServerIdentity) };
      const request = untraced(() => get(address, options));
      asked.add(request.on("close", () => asked.delete(request)));
      request.setTimeout(ANSWER_MS_MAX, () => request.destroy(new Error("no answer")));
      request.on("error", reject).on("response", (response) => {
        response.on("error", reject).resume();
        const { statusCode = 500, headers } = response;
        resolve({ status: statusCode, headers: { get: (name) => headers[name] } });
      });
    });
  const askIfDue = storeComparison(urls, warn);
  void askIfDue(storeOf);
  const timer = setInterval(() => void askIfDue(storeOf), PAUSE_MS_MIN);
  return () => {
    clearInterval(timer);
    asked.forEach((request) => request.destroy());
  };
}
