/**
 * The one package that `orrery/bullmq` may need, and only for `queue.client`.
 * @module
 */

export async function loadRedis<Client>(): Promise<new (...args: unknown[]) => Client> {
  try {
    return (await import("ioredis")).default as never;
  } catch (cause) {
    throw new Error(
      "`client` of orrery/bullmq can't load the package ioredis: install it, or give a client of yours as `connection`",
      { cause },
    );
  }
}
