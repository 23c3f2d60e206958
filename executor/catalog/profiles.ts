/**
 * Profiles: groups handlers that share sandboxes, and decides which get new sandboxes when files change.
 *
 * Intuition: handlers with equal permissions may share sandboxes. A sandbox's code never changes, so handlers with new
 * code get new sandboxes, which they share, and all others stay. After many changes, handlers that could share would each
 * have sandboxes of their own: then all of them get common new ones, once.
 *
 * Invariants: executor.O1. In a profile, permissions are equal and each URL has one text. executor.O2. A handler that
 * has not changed keeps its profile, unless there are more than `PROFILES_MAX` profiles with its permissions, or
 * everything is to be renewed.
 * Not here: starting sandboxes (pool/, host/).
 * @module
 */
import type { Profile } from "../pool/protocol.ts";
import type { ModuleHandler } from "./catalog.ts";
import { joinCode } from "./handler_code.ts";
import { profileKey } from "./permissions.ts";

/** A handler and its profile. */
export interface PlacedHandler extends ModuleHandler {
  readonly profile: Profile;
}

/** Handlers by name. */
export type Placement = ReadonlyMap<string, PlacedHandler>;

/** Profiles with equal permissions. */
export const PROFILES_MAX = 4;

/** Gives each of `handlers` a profile, its previous one if possible (executor.O2). `fresh`: all are new. */
export function placeHandlers(
  handlers: readonly ModuleHandler[],
  { before, fresh, nextId }: {
    readonly before: Placement;
    readonly fresh: boolean;
    readonly nextId: () => string;
  },
): Placement {
  const placed = new Map<string, PlacedHandler>();
  for (const alike of Map.groupBy(handlers, (one) => profileKey(one.permissions)).values()) {
    const staying = fresh ? [] : alike.flatMap((handler) => stay(handler, before));
    const former = new Set(staying.map(({ profile }) => profile.id)).size;
    const changed = alike.length - staying.length;
    const together = former + Math.min(changed, 1) > PROFILES_MAX;
    const stays = new Map(together ? [] : staying.map((one) => [one.info.name, one]));
    const moving = alike.filter(({ info }) => !stays.has(info.name));
    for (const one of [...stays.values(), ...group(moving, nextId)]) placed.set(one.info.name, one);
  }
  return new Map(handlers.flatMap(({ info: { name } }) => {
    const one = placed.get(name);
    return one ? [[name, one]] : [];
  }));
}

function stay(handler: ModuleHandler, before: Placement): PlacedHandler[] {
  const old = before.get(handler.info.name);
  return old && old.code === handler.code && old.url === handler.url &&
      profileKey(old.permissions) === profileKey(handler.permissions)
    ? [{ ...handler, profile: old.profile }]
    : [];
}

/** New profiles for `handlers`: one, or several if a common file changed between their readings (executor.O1). */
function group(handlers: readonly ModuleHandler[], nextId: () => string): PlacedHandler[] {
  const groups: { code: ModuleHandler["code"]; members: ModuleHandler[] }[] = [];
  for (const handler of handlers) {
    const joined = groups.some((group) => {
      const code = joinCode(group.code, handler.code);
      if (code === undefined) return false;
      group.code = code;
      return group.members.push(handler);
    });
    if (!joined) groups.push({ code: handler.code, members: [handler] });
  }
  return groups.flatMap(({ code, members }) => {
    const modules = members.map(({ info: { name }, url }) => ({ name, url }));
    const permissions = members[0]?.permissions;
    if (permissions === undefined) return [];
    const profile: Profile = { id: nextId(), permissions, modules, code };
    return members.map((member) => ({ ...member, profile }));
  });
}
