/**
 * Decorate: a service with some of its methods replaced.
 * @module
 */

/** `service`, a plain object or an instance, with `overrides`; its other methods get all their arguments. */
export function decorate<Service extends object>(
  service: Service,
  overrides: NoInfer<Partial<Service>>,
): Service {
  const members: Record<string, unknown> = {};
  for (let owner = service; owner !== Object.prototype; owner = Object.getPrototypeOf(owner)) {
    for (const name of Object.getOwnPropertyNames(owner)) {
      if (name === "constructor") continue;
      const member = Reflect.get(service, name);
      members[name] = typeof member === "function" ? member.bind(service) : member;
    }
  }
  return { ...members, ...overrides } as Service;
}
