/**
 * Environment: lets packages read `process` while they load, although their handler did not declare it.
 *
 * Intuition: most packages read `NODE_ENV`, `DEBUG` or `HTTP_PROXY`, and work without them. So variables without a
 * permission appear as not set in `process.env`, and can be set there for this realm. Packages that write files ask for
 * the umask, and get the usual one. `Deno.env` is unchanged, and throws for a missing permission.
 * @module
 */
import { Map } from "../../handler/attempt/primordials.ts";

const { NotCapable } = Deno.errors;

/** The used part of Node's `process`. */
interface NodeProcess {
  env: Record<string, string>;
  umask(...mask: number[]): number;
}

const USUAL_MASK = 0o022;

/** Must run before any handler is loaded; `names` are the variables that its permissions allow. */
export function softenEnvironment(names: readonly string[]): void {
  const { process } = globalThis as unknown as { process: NodeProcess };
  const { env: real, umask } = process;
  process.umask = (...mask) => permitted(() => umask(...mask)) ?? USUAL_MASK;
  /** Variables set without a permission; undefined: deleted. */
  const own = new Map<PropertyKey, string | undefined>();
  const get = (name: PropertyKey) =>
    own.has(name) ? own.get(name) : permitted(() => Reflect.get(real, name));
  const set = (name: PropertyKey, value: unknown) => {
    if (!permitted(() => Reflect.set(real, name, value))) own.set(name, String(value));
    return true;
  };
  process.env = new Proxy<Record<string, string>>({}, {
    get: (_, name) => get(name),
    set: (_, name, value) => set(name, value),
    has: (_, name) => get(name) !== undefined,
    defineProperty: (_, name, { value }) => set(name, value),
    deleteProperty(_, name) {
      if (!permitted(() => Reflect.deleteProperty(real, name))) own.set(name, undefined);
      return true;
    },
    ownKeys() {
      const keys = new Set<string | symbol>(names);
      own.forEach((_, name) => keys.add(name as string));
      return [...keys].filter((name) => get(name) !== undefined);
    },
    getOwnPropertyDescriptor(_, name) {
      const value = get(name);
      return value === undefined
        ? undefined
        : { value, writable: true, enumerable: true, configurable: true };
    },
  });
}

/** The result of `ask`; undefined where Deno refuses. */
function permitted<Answer>(ask: () => Answer): Answer | undefined {
  try {
    return ask();
  } catch (error) {
    if (error instanceof NotCapable) return undefined;
    throw error;
  }
}
