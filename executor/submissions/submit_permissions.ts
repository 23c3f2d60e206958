/**
 * SubmitPermissions: a handler may submit jobs of built-in handlers only if they do no more than it may do itself.
 *
 * Intuition: built-in handlers run outside of any sandbox. Without this rule a handler without network access could
 * have an `http` or `kafka` job send its data. Handlers from files have permissions of their own, and may be submitted
 * by all.
 * @module
 */
import type { JobSpec } from "../../actors/job/spec.ts";
import { type Grant, grantsOf, intersect, type PermissionSet } from "../catalog/permissions.ts";
import type { ReplaceableHandler } from "../options.ts";

/** The built-in handler that publishes to a broker under this name; undefined: the name is free, or a file's. */
export type PublisherOf = (name: string) => Pick<ReplaceableHandler, "hostsOf"> | undefined;

/** Why a handler with these permissions may not submit that job; null when it may. */
export function whyMayNotSubmit(
  { name, payload }: Pick<JobSpec, "name" | "payload">,
  { net, run }: Pick<PermissionSet, "net" | "run">,
  publisherOf?: PublisherOf,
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
    default: {
      const publisher = publisherOf?.(name);
      if (publisher === undefined || net === true) return null;
      const hosts = publisher.hostsOf(JSON.parse(payload));
      if (mayReachOne(net, hosts)) return null;
      return hosts.length === 0
        ? `this ${name} job names no connection of that type: correct \`connection\` in its payload`
        : `this ${name} job publishes to a broker, so the handler that submits it needs the ` +
          `permission \`net: ["${hosts[0]}"]\``;
    }
  }
}

function mayReachOne(net: Grant, hosts: readonly string[]): boolean {
  return intersect(grantsOf({ net: hosts }), grantsOf({ net })).net !== false;
}

function programOf(payload: string): string {
  const { argv } = (JSON.parse(payload) ?? {}) as { readonly argv?: unknown };
  return Array.isArray(argv) ? String(argv[0]) : "";
}
