/**
 * LimitedWorkers: finds the limiters that a queue's workers have at present.
 *
 * Intuition: a worker names its limiter when it connects, so the list of workers shows it. That list lacks workers that
 * are starting or paused, so each process also remembers its own until they are closed.
 * @module
 */
import type { AnyHandlers, Client } from "../client.ts";
import type { Link } from "./link.ts";

export type Settings = Awaited<ReturnType<Client<AnyHandlers>["queues"]["get"]>>;
export type Rate = NonNullable<Settings["rate"]>;

const LIBRARY = / orrery-bullmq \(limiter: (\d+) in (\d+) ms, (\d+) at once\)$/;

/** The limiters of this process's workers, by the link of each. */
export const ownLimiters: Map<Link, Rate> = new Map();

/** The option `library` of a worker that has this limiter. */
export function libraryWith(rate: Rate | null): string {
  const limiter = rate && ` (limiter: ${rate.limit} in ${rate.per} ms, ${rate.burst} at once)`;
  return `orrery-bullmq${limiter ?? ""}`;
}

export async function limitersInUse(link: Link): Promise<Rate[]> {
  const { workers } = await link.client.workers();
  const connected = workers.flatMap(({ state, fallback, queues, sdk }) => {
    if (state !== "working" || !fallback || !queues?.includes(link.queue)) return [];
    const [, limit, per, burst] = LIBRARY.exec(sdk ?? "") ?? [];
    return limit ? { limit: Number(limit), per: Number(per), burst: Number(burst) } : [];
  });
  const own = [...ownLimiters].flatMap(([{ queue, address }, rate]) =>
    queue === link.queue && address.url === link.address.url ? rate : []
  );
  return [...connected, ...own];
}
