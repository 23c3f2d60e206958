/**
 * RouteIndex: which methods each path offers, and what is said where there is none.
 * @module
 */
import { TrieRouter } from "../../deps.ts";
import { Problem } from "./problem.ts";
import type { Route } from "./route.ts";

/** Parts of a path behind its first: ids with more slashes are not looked for. */
const PARTS_MAX = 8;

type Match<Handler> = ReturnType<TrieRouter<Handler>["match"]>;

/** Hono's router, which looks for each route without parameters only once. Routes are added before any is asked for. */
export class FixedPathRouter<Handler> extends TrieRouter<Handler> {
  /** By method and path; null: not asked for yet. */
  readonly #fixed = new Map<string, Map<string, Match<Handler> | null>>();

  override add(method: string, path: string, handler: Handler): void {
    super.add(method, path, handler);
    this.#fixed.set(method, (this.#fixed.get(method) ?? new Map()).set(path, null));
  }

  override match(method: string, path: string): Match<Handler> {
    const paths = this.#fixed.get(method);
    const known = paths?.get(path);
    const found = known ?? super.match(method, path);
    if (known === null) paths?.set(path, found);
    return found;
  }
}

/** Tells which methods the table offers for a path; empty when it knows no such path. */
export class RouteIndex {
  readonly #paths = new Map<string, { readonly pattern: RegExp; readonly methods: string[] }>();

  constructor(routes: readonly Pick<Route, "method" | "path">[]) {
    for (const { path, method } of routes) {
      const known = this.#paths.get(path) ?? { pattern: pathPattern(path), methods: [] };
      known.methods.push(...(method === "GET" ? ["GET", "HEAD"] : [method]));
      this.#paths.set(path, known);
    }
  }

  /** E.g. `["GET", "HEAD", "DELETE"]`. */
  methods(path: string): readonly string[] {
    const found: string[] = [];
    for (const { pattern, methods } of this.#paths.values()) {
      if (pattern.test(path)) found.push(...methods);
    }
    return found;
  }
}

/**
 * What an unknown `path` was before a proxy decoded a slash within its id, that written as a comma: `/job/order-7,charge/logs`
 * for `/job/order-7/charge/logs`; undefined: no route takes that either.
 */
export function pathBeforeProxy(
  { path, method }: { readonly path: string; readonly method: string },
  index: RouteIndex,
): string | undefined {
  const [, kind = "", ...parts] = path.split("/");
  if (parts.length < 2 || parts.length > PARTS_MAX || parts.includes("")) return undefined;
  // The fewest parts first: `logs` is what is asked of the job rather than a part of its id.
  const ways = parts.map((_, at) =>
    ["", kind, parts.slice(0, at + 1).join(","), ...parts.slice(at + 1)].join("/")
  );
  return ways.slice(1).find((way) => index.methods(way).includes(method));
}

/** The path in Hono's form: `/job/:id`. */
export function honoPath(path: string): string {
  return path.replaceAll(/\{(\w+)\}/g, ":$1");
}

function pathPattern(path: string): RegExp {
  const source = path.split("/").map((part) => part.startsWith("{") ? "[^/]+" : RegExp.escape(part))
    .join("/");
  return new RegExp(`^${source}$`);
}

/** The answer to an unknown path, or to a method that a known path does not offer, with what to do then. */
export function noRouteProblem(
  path: string,
  { methods, hint }: { readonly methods: readonly string[]; readonly hint: string },
): Problem {
  if (methods.length === 0) return new Problem("no-such-route", hint);
  const allow = [...methods, "OPTIONS"];
  return new Problem("wrong-method", `${path} allows ${allow.join(", ")}; ${hint}`, { allow });
}
