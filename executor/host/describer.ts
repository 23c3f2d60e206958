/**
 * Describer: describes handler files in sandboxes, with time-outs.
 *
 * Intuition: files with the same declared permissions are described one after another in one sandbox, because starting a
 * sandbox takes longer than most files. A file is slow because its packages are being downloaded, or because its top
 * level does not end. The former takes as long as the registry does; the latter is a mistake in the file. Together with
 * others a file has little time for both: a late one is described again in a process of its own
 * (catalog/describe_files.ts).
 *
 * A top level has the permissions that its handler declares, like `run`. Literal declarations are found in the text; a
 * file with computed or imported ones is described again with those that it turned out to declare: once, because they
 * may differ each time.
 * @module
 */
import { type HandlerCode, NO_CODE } from "../catalog/handler_code.ts";
import { declaredPermissions } from "../catalog/declared_permissions.ts";
import { describe } from "../../handler/description.ts";
import {
  ALL_PERMISSIONS,
  grantsOf,
  intersect,
  type PermissionSet,
  profileKey,
} from "../catalog/permissions.ts";
import type { HandlerPermissions } from "../../handler/define.ts";
import type { DescribeResult, HostCommand, HostEvent } from "../pool/protocol.ts";
import type { DescribeMessage, DescribeSettings } from "../sandbox/describe.ts";
import { describeEntry } from "./entry.ts";
import { MODULES } from "./host_environment.ts";
import { afterOwn } from "../catalog/own_timer.ts";
import { sandboxPermissions, variablesOf } from "./sandbox_permissions.ts";

/** Time-outs for one file, ms; the time in which the machine ran other processes does not count. */
interface DescribeTimeouts {
  /** For its imports to load. */
  readonly fetchMs: number;
  /** For its top level to end. */
  readonly topLevelMs: number;
}

/** Files for one sandbox, in order. */
interface Group {
  readonly urls: readonly string[];
  readonly permissions: PermissionSet;
  /** They import packages: if those take long to download, other sandboxes of this process would wait, too. */
  readonly packages: boolean;
}

/** How a sandbox ended: after all files, or with one that took too long or broke it; null: before any. */
type GroupEnd =
  | { readonly kind: "done" }
  | { readonly kind: "stuck"; readonly url: string | null; readonly result: DescribeResult };

/** Sandboxes at the same time: the others need not wait for one's downloads. */
const AT_ONCE = 3;
const AMONG_OTHERS: DescribeTimeouts = { fetchMs: 2_000, topLevelMs: 2_000 };
/** Large packages take seconds to load. */
const ALONE: DescribeTimeouts = { fetchMs: 300_000, topLevelMs: 10_000 };
/** Imports a module that is not one of the handlers' own files. */
const PACKAGE_IMPORT = /\b(?:from|import)\s*\(?\s*["'](?![./]|node:|file:|orrery["'])/;
/** Declares a handler that has all permissions. */
const INLINE = /^(?:(?!\/\/|^\s*\/?\*).)*\bisolation["']?\s*:\s*["']inline["']/m;

/** Describes the files at `urls`; `tell` gets the beginning and the result of each, and then `describe-ended`, once. */
export async function describeAll(
  { urls, alone, cap, code }: HostCommand & { readonly kind: "describe" },
  tell: (event: HostEvent) => void,
): Promise<void> {
  const grant = (declared: HandlerPermissions) => intersect(grantsOf(declared, Deno.cwd()), cap);
  const groups = await groupsOf(urls, grant);
  const repeated = new Set<string>();
  const go = async (): Promise<void> => {
    for (let group = groups.shift(); group !== undefined; group = groups.shift()) {
      const { permissions, packages } = group;
      const left = new Set(group.urls);
      const settle = (url: string, result: DescribeResult) => {
        left.delete(url);
        const declared = declaredOf(result).map(grant);
        // The top level runs in the sandboxes of all its handlers.
        const needed = declared.length > 0 && !repeated.has(url) &&
          declared.reduce((common, one) => intersect(common, one));
        if (needed && profileKey(needed) !== profileKey(permissions)) {
          repeated.add(url);
          groups.push({ urls: [url], permissions: needed, packages });
        } else tell({ kind: "described", url, result });
      };
      const end = await describeGroup(group, alone ? ALONE : AMONG_OTHERS, { code, tell, settle });
      if (end.kind === "done") continue;
      const { url: culprit, result } = end;
      const all = left.size === 1 || packages && result.kind === "late";
      if (culprit !== null) {
        settle(culprit, result);
        if (left.size > 0) groups.push({ urls: [...left], permissions, packages });
      } else if (all) { for (const url of left) settle(url, result); }
      else groups.push(...Array.from(left, (url) => ({ urls: [url], permissions, packages })));
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, go));
  tell({ kind: "describe-ended" });
}

/** The files, grouped by the permissions in their text. */
async function groupsOf(
  urls: readonly string[],
  grant: (declared: HandlerPermissions) => PermissionSet,
): Promise<Group[]> {
  const files = await Promise.all(urls.map(async (url) => {
    const text = await Deno.readTextFile(new URL(url)).catch(() => "");
    const packages = PACKAGE_IMPORT.test(text);
    const declared = INLINE.test(text) ? ALL_PERMISSIONS : declaredPermissions(text);
    return { url, permissions: grant(declared), packages };
  }));
  const groups = Map.groupBy(
    files,
    ({ permissions, packages }) => `${packages} ${profileKey(permissions)}`,
  );
  return Array.from(groups.values(), (alike) => ({
    urls: alike.map(({ url }) => url),
    permissions: alike[0]?.permissions ?? grant({}),
    packages: alike[0]?.packages ?? false,
  }));
}

/** The permissions of each handler of a file. */
function declaredOf(result: DescribeResult): HandlerPermissions[] {
  return (result.kind === "described" ? result.raw.map((raw) => describe(raw)) : []).flatMap(
    (described) => {
      if (described.kind !== "handler") return [];
      const { isolation, permissions } = described.description;
      return [isolation === "inline" ? ALL_PERMISSIONS : permissions];
    },
  );
}

/** Runs the top levels of a group's files in one sandbox. */
function describeGroup(
  { urls, permissions }: Group,
  patience: DescribeTimeouts,
  { code, tell, settle }: {
    readonly code: HandlerCode;
    readonly tell: (event: HostEvent) => void;
    readonly settle: (url: string, result: DescribeResult) => void;
  },
): Promise<GroupEnd> {
  return new Promise((resolve) => {
    const atMs = Date.now();
    const thread = new Worker(describeEntry(urls, code), {
      type: "module",
      name: "describe",
      deno: { permissions: sandboxPermissions(permissions) },
    });
    const settings: DescribeSettings = { ...MODULES, variables: variablesOf(permissions), code };
    thread.postMessage(settings);
    let current: string | null = null;
    const end = (result?: DescribeResult) => {
      stop();
      thread.terminate();
      resolve(result === undefined ? { kind: "done" } : { kind: "stuck", url: current, result });
    };
    const late = (what: "fetch" | "top-level", afterMs: number) =>
      afterOwn(afterMs, () => end({ kind: "late", what, afterMs }));
    let stop = late("fetch", patience.fetchMs);
    thread.onerror = (event) => {
      event.preventDefault();
      end({ kind: "failed", error: { name: "Error", message: event.message }, code: NO_CODE });
    };
    thread.onmessage = ({ data }: MessageEvent<DescribeMessage>) => {
      stop();
      if (data.kind === "describe-ended") return end();
      stop = late("top-level", patience.topLevelMs);
      if (data.kind === "described") return settle(data.url, data.result);
      current = data.url;
      // Its text was read before any of them began.
      tell({ kind: "describing", url: data.url, atMs });
    };
  });
}
