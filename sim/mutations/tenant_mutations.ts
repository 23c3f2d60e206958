/**
 * Mutations of tenants' limits.
 * @module
 */
import { UNLIMITED } from "../../actors/limiter/limits.ts";
import type { Relay } from "../streams/balancer.ts";
import { QUEUES } from "../tenants/plan.ts";
import type { Mutation } from "./mutation.ts";

interface Limits {
  readonly concurrency: number | null;
  readonly rate: { readonly limit: number } | null;
}

/** Tenants run beyond their limits, or stay below them. */
export const TENANT_MUTATIONS: readonly Mutation[] = [
  {
    name: "each-queue-counts-by-itself",
    breaks: "a tenant has its whole limit in each queue",
    tenants: true,
    relay: async (request, fetch) => {
      const [isLimit, key] = /^\/tenant(?:s|\/(.+))$/.exec(new URL(request.url).pathname) ?? [];
      if (!isLimit) return await fetch(request);
      const limits = request.method === "PUT" ? await request.json() : UNLIMITED;
      const body = JSON.stringify(key ? { keys: { [key]: limits } } : { perKey: limits });
      const init = { method: "PUT", headers: { "content-type": "application/json" }, body };
      const answers = await Array.fromAsync(
        QUEUES,
        (queue) => fetch(new Request(new URL(`/queue/${queue}`, request.url), init)),
      );
      return answers.find(({ ok }) => !ok) ?? answers[0]!;
    },
  },
  {
    name: "tenant-rate-too-fast",
    breaks: "a tenant gets twice the starts of its rate",
    tenants: true,
    relay: withLimits(({ concurrency, rate }) => (
      { concurrency, rate: rate && { ...rate, limit: 2 * rate.limit } }
    )),
  },
  {
    name: "tenant-permit-withheld",
    breaks: "one of a tenant's permits is never granted",
    tenants: true,
    relay: withLimits(({ concurrency, rate }) => (
      { concurrency: concurrency && Math.max(1, concurrency - 1), rate }
    )),
  },
];

function withLimits(change: (limits: Limits) => Limits): Relay {
  return async (request, fetch) =>
    fetch(
      request.method === "PUT" && new URL(request.url).pathname.startsWith("/tenant")
        ? new Request(request, { body: JSON.stringify(change(await request.json())) })
        : request,
    );
}
