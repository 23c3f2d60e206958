/**
 * Decorate: a service with some of its methods replaced.
 * @module
 */

/** `service`, a plain object or an instance, with `overrides`; its other methods get all their arguments. */
export function decorate<Service extends object>(
  service: Service,
  overrides: NoInfer<Partial<Service>>,
): Service {
  const inner = service as Record<string, (...args: unknown[]) => unknown>;
  const members: Record<string, unknown> = {};
  for (let owner = service; owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const name of Object.getOwnPropertyNames(owner)) {
      if (name === "constructor") continue;
      members[name] = typeof inner[name] === "function"
        ? (...args: unknown[]) => inner[name]!(...args)
        : inner[name];
    }
  }
  return { ...members, ...overrides } as Service;
}
