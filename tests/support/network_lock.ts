/**
 * NetworkLock: keeps tests that change this computer's network interfaces apart from those with a browser.
 *
 * Chromium fails its requests with ERR_NETWORK_CHANGED when any interface comes or goes, even those to loopback.
 * @module
 */

/** Waits for the lock, which many may hold to `use` the network, or one to `change` it. Closing the file releases it. */
export async function lockNetwork(purpose: "use" | "change"): Promise<Deno.FsFile> {
  const file = await Deno.open(new URL(import.meta.url));
  await file.lock(purpose === "change");
  return file;
}
