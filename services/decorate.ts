/**
 * Decorate: a service with some of its methods replaced.
 *
 * A decorator names every member, so whoever adds a method has to decide what each decorator does about it.
 * @module
 */

/** For each member of a service, what takes its place, or `"passes"` if it stays as it is. */
type Decoration<Service> = { readonly [Name in keyof Service]-?: Service[Name] | "passes" };

/** `service`, a plain object or an instance, with `decoration`; the methods that pass get all their arguments. */
export function decorate<Service extends object>(
  service: Service,
  decoration: NoInfer<Decoration<Service>>,
): Service {
  const overrides = Object.entries(decoration).filter(([, member]) => member !== "passes");
  return { ...plainCopyOf(service), ...Object.fromEntries(overrides) };
}

/** A plain object that can be spread, and whose methods call those of `service`. */
export function plainCopyOf<Service extends object>(service: Service): Service {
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
  return members as Service;
}
