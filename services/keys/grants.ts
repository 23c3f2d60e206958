/**
 * Grants: how much a caller may give an API key (gateway.KR2).
 * @module
 */
import { covers, type Principal } from "../access/permissions.ts";
import type { KeyGrant, KeyService } from "./key_service.ts";

/** Why `principal` may not give a key this much, for people; null: it may. */
export function excessiveGrantReason(
  principal: Principal,
  grant: Partial<KeyGrant>,
): string | null {
  const { scopes, untilMs, limits, person } = principal;
  // No key has both, and `read` shows all that `observe` does.
  const lacking = (grant.scopes ?? []).map((scope) => scope === "observe" ? "read" : scope)
    .filter((scope) => !scopes.has(scope));
  if (lacking.length > 0) {
    return `a key can only grant scopes that it has, and yours lacks ${lacking.join(", ")}`;
  }
  if (limits !== undefined) return "a key with handler or job limits can't create other keys";
  // What tokens and people prove ends soon, and is proved again.
  const isKey = person === undefined && !principal.name.startsWith("jwt:");
  const later = grant.expiresMs === null || (grant.expiresMs ?? 0) > (untilMs ?? Infinity);
  return isKey && untilMs !== null && later
    ? "a key can't create a key that outlives it: set an earlier expires"
    : null;
}

/** Tells whether a key with this grant can create keys at `nowMs`. */
export function canCreateKeys(grant: KeyGrant, nowMs: number): boolean {
  const { scopes, namespaces, expiresMs, handlers, queue, waitingMax } = grant;
  const isLimited = (namespaces ?? handlers ?? queue ?? waitingMax ?? null) !== null;
  return scopes.includes("admin") && !isLimited && (expiresMs ?? Infinity) > nowMs;
}

/** Tells whether `changes` take that from the key `name`, and no other key can. */
export async function endsKeyCreation(
  keys: KeyService,
  name: string,
  { changes, nowMs }: { readonly changes: Partial<KeyGrant>; readonly nowMs: number },
): Promise<boolean> {
  const able = (await keys.list()).keys.filter(({ entry }) => canCreateKeys(entry, nowMs));
  const [only] = able;
  return able.length === 1 && only?.entry.name === name && only.source === "api" &&
    !canCreateKeys({ ...only.entry, ...changes }, nowMs);
}

/** What `changes` give the key: where it comes to more queues, its scopes too. */
export async function grantedBy(
  keys: KeyService,
  name: string,
  changes: Partial<KeyGrant>,
): Promise<Partial<KeyGrant>> {
  const { namespaces } = changes;
  if (namespaces === undefined) return changes;
  const before = (await keys.list()).keys.find(({ entry }) => entry.name === name)?.entry;
  if (before === undefined || before.namespaces === null) return changes;
  const isWider = namespaces === null || !namespaces.every((one) => covers(before.namespaces, one));
  return isWider ? { scopes: before.scopes, ...changes } : changes;
}
