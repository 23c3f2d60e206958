/**
 * SandboxPermissions: the permissions of handlers' sandboxes, in addition to those of their handlers.
 *
 * Intuition: a handler that may import a package may also read its files: fonts, tables, templates. So each sandbox can
 * read the folders of packages. Many packages ask for the folder for temporary files while they load, so its name is
 * allowed, too, and so is the list of trusted authorities, which `node:https` reads if `NODE_EXTRA_CA_CERTS` is set.
 * Nothing else is granted without a declaration.
 * @module
 */
import { grantsOf, intersect, type PermissionSet } from "../catalog/permissions.ts";
import { PACKAGE_FOLDERS } from "./host_environment.ts";

/** Variables that Node's `os.tmpdir()` reads. */
const TEMPORARY_FOLDER = ["TMPDIR", "TMP", "TEMP"];

/** The permissions of a sandbox whose handlers are granted `permissions`. */
export function sandboxPermissions(permissions: PermissionSet): Deno.PermissionOptionsObject {
  const { read, env, sys } = permissions;
  const all = {
    ...permissions,
    read: read === true || [...read || [], ...PACKAGE_FOLDERS],
    env: env === true || [...env || [], ...TEMPORARY_FOLDER],
    sys: sys === true || [...sys || [], "ca"],
  };
  // Deno's type requires mutable lists, but does not change them.
  return all as Deno.PermissionOptionsObject;
}

/** Names of this process's variables that `permissions` allow. */
export function variablesOf(permissions: PermissionSet): readonly string[] {
  const { env } = intersect(grantsOf({ env: Object.keys(Deno.env.toObject()) }), permissions);
  return typeof env === "boolean" ? [] : env;
}
