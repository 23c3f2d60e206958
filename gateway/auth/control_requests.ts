/**
 * ControlRequests: admits the requests of Celery's remote control although their key's rate is used up, and keeps
 * the routine ones out of the audit log.
 *
 * Intuition: as with the reserves of workers, only the route can tell what a request is. So the guard lets a caller who
 * is over the rate through to such a route, which refuses all other requests.
 * @module
 */
import type { RequestRate } from "../../services/rates/token_bucket.ts";
import { Problem } from "../http/problem.ts";
import type { Caller } from "./access_requirements.ts";

/** `routine`: it touches no user's job or worker. `audited`: it reads or changes some. Undefined: it is another request. */
export type Exemption = "routine" | "audited" | undefined;

/** For each key, beyond its own rate. A reader of replies asks 20 times a second, and Flower has eight of them. */
const CONTROL_RATE: RequestRate = { requests: 500, perMs: 1_000, burst: 5_000 };

const OVER_CONTROL_RATE = new Problem(
  "rate-limited",
  `the key's rate is used up, and so are the ${CONTROL_RATE.requests} further requests per second ` +
    "for Celery's remote control: send fewer commands",
  { headers: { "retry-after": "1" } },
);

const EXEMPTIONS = new WeakMap<Request, Exemption>();

/** Notes what the request is. Resolves to its refusal, or to null if it may go on. */
export async function admitControl(
  request: Request,
  { overRate }: Pick<Caller, "overRate">,
  exemption: Exemption,
): Promise<Problem | null> {
  if (exemption === undefined) return overRate?.refusal ?? null;
  EXEMPTIONS.set(request, exemption);
  const hasToken = overRate === undefined || await overRate.take("remote control", CONTROL_RATE);
  return hasToken ? null : OVER_CONTROL_RATE;
}

export function exemptionOf(request: Request): Exemption {
  return EXEMPTIONS.get(request);
}
