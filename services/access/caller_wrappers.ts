/**
 * CallerWrappers: what stands between one caller and the node's services. Inside these wrappers are those that all
 * callers share (node/service_wrappers.ts).
 * @module
 */
import { type CallerServices, withinNamespaces } from "./caller.ts";
import { withCallerName } from "./caller_name.ts";
import { withKeyLimits } from "./key_limits.ts";
import { ANONYMOUS_FULL_ACCESS, ANONYMOUS_NO_ACCESS, type Principal } from "./permissions.ts";

type Wrapper = (services: CallerServices, caller: Principal) => CallerServices;

/** A request passes them in this order. */
const WRAPPERS: readonly Wrapper[] = [
  // It reads jobs to check their handlers. So it comes before `keepToNamespaces`, or its refusals would tell of others' jobs.
  applyKeyLimits,
  keepToNamespaces,
  signWithName,
];

/** The services that `caller` may use. */
export function servicesFor(caller: Principal, services: CallerServices): CallerServices {
  return WRAPPERS.reduceRight((inner, wrap) => wrap(inner, caller), services);
}

function applyKeyLimits(services: CallerServices, { limits }: Principal): CallerServices {
  return limits ? withKeyLimits(services, limits) : services;
}

function keepToNamespaces(services: CallerServices, { namespaces }: Principal): CallerServices {
  return withinNamespaces(services, namespaces);
}

function signWithName(services: CallerServices, caller: Principal): CallerServices {
  const isKnown = caller !== ANONYMOUS_FULL_ACCESS && caller !== ANONYMOUS_NO_ACCESS;
  return isKnown ? withCallerName(services, caller.name) : services;
}
