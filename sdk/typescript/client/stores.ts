/**
 * Stores: finds out whether the addresses of a client or a worker belong to one cluster.
 * @module
 */
import { withoutPassword } from "./failures.ts";

/** Asks each address once for its `Node-Store`, and warns once if two differ. One that fails is left out. */
export async function compareStores(
  urls: readonly string[],
  storeOf: (url: string) => Promise<unknown>,
  warn: (text: string) => void,
): Promise<void> {
  const urlsByStore = new Map<unknown, string>();
  await Promise.allSettled(urls.map(async (url) => {
    const store = await storeOf(url);
    if (!store || urlsByStore.has(store) || urlsByStore.set(store, url).size !== 2) return;
    const [other] = urlsByStore.values();
    warn(withoutPassword(
      `${url} has another store than ${other}, and so other jobs. Give only the addresses of one cluster`,
    ));
  }));
}
