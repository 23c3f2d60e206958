/**
 * HookRegistry: the module hooks of this thread, which can be set aside for a moment.
 *
 * Intuition: while any hook is registered, Deno can't `require` an ES module that imports a package.
 * @module
 */
import { registerHooks } from "node:module";

type Hooks = Parameters<typeof registerHooks>[0];

export interface Registration {
  deregister(): void;
}

/** In the order of their registration: the last is asked first. */
const registered = new Map<Hooks, Registration>();
let isPaused = false;

/** Like `registerHooks`. */
export function addHooks(hooks: Hooks): Registration {
  registered.set(hooks, registerHooks(hooks));
  return {
    deregister() {
      registered.get(hooks)?.deregister();
      registered.delete(hooks);
    },
  };
}

/** Calls `work` without the hooks. */
export function withoutHooks<Result>(work: () => Result): Result {
  if (isPaused) return work();
  isPaused = true;
  for (const registration of registered.values()) registration.deregister();
  try {
    return work();
  } finally {
    for (const hooks of registered.keys()) registered.set(hooks, registerHooks(hooks));
    isPaused = false;
  }
}
