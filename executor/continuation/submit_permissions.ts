/**
 * SubmitPermissions: a handler may submit jobs of built-in handlers only if they do no more than it may do itself.
 *
 * Intuition: built-in handlers run outside of any sandbox. Without this rule a handler without network access could
 * have an `http` job send its data. Handlers from files have permissions of their own, and may be submitted by all.
 * @module
 */
import type { JobSpec } from "../../actors/job/spec.ts";
import type { PermissionSet } from "../catalog/permissions.ts";

/** Why a handler with these permissions may not submit that job; null when it may. */
export function whyMayNotSubmit(
  { name, payload }: Pick<JobSpec, "name" | "payload">,
  { net, run }: Pick<PermissionSet, "net" | "run">,
): string | null {
  switch (name) {
    case "http":
      // The targets of redirects are not known yet.
      if (net === true) return null;
      return "an http job can reach any host, so the handler that submits it needs the permission `net: true`";
    case "command": {
      const program = programOf(payload);
      if (run === true || Array.isArray(run) && run.includes(program)) return null;
      return `the handler that submits this command needs the permission \`run: ["${program}"]\``;
    }
    default:
      return null;
  }
}

function programOf(payload: string): string {
  const { argv } = (JSON.parse(payload) ?? {}) as { readonly argv?: unknown };
  return Array.isArray(argv) ? String(argv[0]) : "";
}
