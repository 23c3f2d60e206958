/**
 * ServiceWrappers: what stands between all callers and the services of jobs, schedules and flows. Around these wrappers
 * are those of each caller's key (services/access/caller_wrappers.ts).
 * @module
 */
import type { CallerServices } from "../services/access/caller.ts";
import type { Assembly } from "./assembly.ts";
import { withWaitingIds } from "./sql_jobs/waiting_ids.ts";

type Wrapper = (services: CallerServices, node: Assembly) => CallerServices;

/** A request passes them in this order. */
const WRAPPERS: readonly Wrapper[] = [traceSubmissions, awaitJobsFromSql];

/** The services as the API and the brokers use them. */
export function wrapServices(services: CallerServices, node: Assembly): CallerServices {
  return WRAPPERS.reduceRight((inner, wrap) => wrap(inner, node), services);
}

function traceSubmissions(services: CallerServices, { traces }: Assembly): CallerServices {
  return traces?.services(services) ?? services;
}

function awaitJobsFromSql(
  services: CallerServices,
  { store: { inbox }, clock, feed }: Assembly,
): CallerServices {
  if (inbox === undefined) return services;
  return { ...services, jobs: withWaitingIds(services.jobs, { inbox, clock, feed }) };
}
