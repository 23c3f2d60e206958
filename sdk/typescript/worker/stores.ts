/**
 * Stores: asks a worker's addresses for their stores, by the same means as its other requests.
 * @module
 */
import * as http from "node:http";
import * as https from "node:https";
import { checkServerIdentity } from "node:tls";
import { serverCheck } from "../../../runtime/server_check_driver.ts";
import { compareStores } from "../client/stores.ts";
import type { Settings } from "./settings.ts";
import { untraced } from "./spans.ts";

/** Warns if the addresses have different stores. The returned function gives up what hasn't been answered. */
export function checkStores({ urls, warn }: Pick<Settings, "urls" | "warn">): () => void {
  const asked: http.ClientRequest[] = [];
  const storeOf = (url: string) =>
    new Promise((resolve, reject) => {
      const address = new URL(`${url.replace(/\/+$/, "")}/readyz`);
      const { get } = address.protocol === "https:" ? https : http;
      const options = { agent: false, checkServerIdentity: serverCheck(checkServerIdentity) };
      const request = untraced(() => get(address, options));
      asked.push(request);
      request.on("error", reject).on("response", (response) => {
        resolve(response.on("error", reject).resume().headers["node-store"]);
      });
    });
  if (urls.length > 1) void compareStores(urls, storeOf, warn);
  return () => asked.forEach((request) => request.destroy());
}
