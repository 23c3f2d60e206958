/**
 * Catalog: the handlers of a node, from the built-in ones and the handler files.
 *
 * Intuition: files are checked together but fail separately: a broken one is reported as a problem, and the others are
 * used. When a file with a working handler breaks, the handler stays, with the code that worked. Among new files a name
 * goes to the first path, so that the result does not depend on the file system.
 *
 * Invariants: executor.K1. A name has one handler, and a file keeps the name that it has. executor.K2. Built-in names
 * cannot be taken.
 * executor.K3. Inline code runs only if there is no cap, or the operator named the handler. executor.K4. A working
 * handler stays until its own replacement works, or its file is deleted.
 * Not here: finding and reading files (discovery.ts, loader.ts), running (executor.ts).
 * @module
 */
import { limitsOf, NO_LIMITS } from "../../actors/job/attempt/time_limits.ts";
import type { HandlerInfo, HandlerProblem } from "../../dispatch/executor.ts";
import type { ExportedHandler } from "./file_exports.ts";
import type { HandlerCode } from "./handler_code.ts";
import { describe, type Description, type RawDescription } from "../../handler/description.ts";
import {
  ALL_PERMISSIONS,
  grantsOf,
  intersect,
  type PermissionKind,
  type PermissionSet,
  reducedKinds,
} from "./permissions.ts";
import type { HandlerDefaults } from "../../runtime/defaults.ts";

/** One of a file's handlers, as the sandbox copied it. */
export type RawHandler = RawDescription & Pick<ExportedHandler, "exportedAs">;

/** A handler file with its description, or the reason why there is none. */
export interface FoundModule {
  /** Relative to the handlers folder. */
  readonly file: string;
  readonly url: string;
  readonly outcome:
    | {
      readonly kind: "described";
      readonly raw: readonly RawHandler[];
      readonly code: HandlerCode;
    }
    | {
      readonly kind: "failed";
      readonly problem: string;
      /** Names of handlers in its text. */
      readonly names: readonly string[];
    };
}

/** What is wrong with a handler's schedule and its job options, if it has any. */
type CheckSchedule = (handler: Description) => readonly string[];

/** The operator's rules. */
export interface CatalogRules {
  readonly builtinNames: ReadonlySet<string>;
  readonly cap: PermissionSet | null;
  /** Handlers that may run inline although there is a cap. */
  readonly inlineAllowed: ReadonlySet<string>;
  readonly defaults?: HandlerDefaults | undefined;
  /** The base of relative paths in permissions. */
  readonly workingDir: string;
  readonly checkSchedule?: CheckSchedule | undefined;
}

/** A handler from a file. */
export interface ModuleHandler {
  readonly info: HandlerInfo & { readonly file: string };
  readonly url: string;
  readonly code: HandlerCode;
  readonly permissions: PermissionSet;
  /** Kinds of permissions that the cap reduced. */
  readonly reduced: readonly PermissionKind[];
}

/** The files' handlers by name, and the problems of the others; both in the order of their paths. */
export interface Catalog {
  readonly modules: ReadonlyMap<string, ModuleHandler>;
  readonly problems: readonly HandlerProblem[];
}

/** No files at all. */
export const EMPTY_CATALOG: Catalog = { modules: new Map(), problems: [] };

/** Builds the catalog of `found`, all files that there are, by `rules`; `before` is the present one. */
export function buildCatalog(
  found: readonly FoundModule[],
  rules: CatalogRules,
  before: Catalog = EMPTY_CATALOG,
): Catalog {
  const problems = new Map<string, string>();
  const all: Candidate[] = [];
  for (const module of found.toSorted(byPath)) {
    const judged = validate(module, rules);
    if (typeof judged !== "string") all.push(...judged);
    else if (!isPartOfAnother(module, found, before)) problems.set(module.file, judged);
  }
  const alike = Map.groupBy(all, ({ handler }) => handler.info.name);
  const good = all
    .filter((one) => !alike.get(one.handler.info.name)?.some((other) => yieldsTo(one, other)))
    .map(({ handler }) => handler);
  const modules = new Map<string, ModuleHandler>();
  const holds = ({ info }: ModuleHandler) => before.modules.get(info.name)?.info.file === info.file;
  for (const one of [...good.filter(holds), ...good.filter((one) => !holds(one))]) { // (executor.K1)
    const { name, file } = one.info;
    const other = modules.get(name);
    if (other) problems.set(file, `the name \`${name}\` is already used by ${other.info.file}`);
    else modules.set(name, one);
  }
  const kept = new Map<string, string>();
  for (const old of before.modules.values()) { // (executor.K4)
    const { name, file } = old.info;
    if (!problems.has(file) || modules.has(name)) continue;
    modules.set(name, old);
    if (!kept.has(file)) kept.set(file, name);
  }
  return {
    modules: new Map([...modules].sort(([, a], [, b]) => byPath(a.info, b.info))),
    problems: found.filter(({ file }) => problems.has(file)).map((module) => ({
      file: module.file,
      problem: problems.get(module.file) ?? "",
      handler: kept.get(module.file) ?? null,
      names: namesOf(module),
    })).sort(byPath),
  };
}

/** Tells whether replacing `catalog` by `other` would change nothing. */
export function isSameCatalog(catalog: Catalog, other: Catalog): boolean {
  const told = ({ modules, problems }: Catalog) =>
    JSON.stringify([Array.from(modules.values(), ({ info }) => info), problems]);
  return told(catalog) === told(other) &&
    [...catalog.modules].every(([name, { code }]) => other.modules.get(name)?.code === code);
}

function byPath(a: { readonly file: string }, b: { readonly file: string }): number {
  return a.file < b.file ? -1 : a.file > b.file ? 1 : 0;
}

function namesOf({ outcome }: FoundModule): readonly string[] {
  if (outcome.kind === "failed") return outcome.names;
  return outcome.raw.flatMap(({ fields: { name } }) => typeof name === "string" ? [name] : []);
}

/** A valid handler of a file. */
interface Candidate {
  readonly handler: ModuleHandler;
  readonly isDefault: boolean;
}

/**
 * Of two files with the same handler, one may only pass on the other's, as an index file does. Then a default export
 * counts, or else the file that is imported.
 */
function yieldsTo(one: Candidate, other: Candidate): boolean {
  const imports = ({ handler }: Candidate, imported: Candidate) =>
    imported.handler.url in handler.code.texts;
  if (one === other || one.isDefault) return false;
  if (other.isDefault) return imports(one, other) || imports(other, one);
  return imports(one, other) && !imports(other, one);
}

/** Tells whether a file that exports no handler, and never did, is imported by a handler's file. */
function isPartOfAnother(
  { file, url, outcome }: FoundModule,
  found: readonly FoundModule[],
  before: Catalog,
): boolean {
  if (outcome.kind !== "described") return false;
  const isHandler = ({ runType, fields }: RawHandler) =>
    runType !== "undefined" || "name" in fields;
  if (outcome.raw.some(isHandler)) return false;
  if ([...before.modules.values()].some(({ info }) => info.file === file)) return false;
  return found.some((other) =>
    other.url !== url && other.outcome.kind === "described" && url in other.outcome.code.texts
  );
}

/** All handlers of a file, or its problems: it is used whole or not at all. */
function validate({ file, url, outcome }: FoundModule, rules: CatalogRules): Candidate[] | string {
  if (outcome.kind === "failed") return outcome.problem;
  if (outcome.raw.length === 0) {
    return "it has no default export with a handler, and no named export made with `defineJob`";
  }
  const problems: string[] = [];
  const candidates: Candidate[] = [];
  for (const { exportedAs, ...raw } of outcome.raw) {
    const handler = validateOne(raw, { file, url, code: outcome.code }, rules);
    if (typeof handler === "string") {
      const place = exportedAs?.startsWith("[") ? `default${exportedAs}` : exportedAs;
      problems.push(
        place ? `export \`${place}\`: ${handler.replace("its default export", "it")}` : handler,
      );
    } else if (candidates.some((other) => other.handler.info.name === handler.info.name)) {
      problems.push(`two of its handlers are called \`${handler.info.name}\``);
    } else candidates.push({ handler, isDefault: exportedAs === undefined });
  }
  return problems.length > 0 ? problems.join("; ") : candidates;
}

function validateOne(
  raw: RawDescription,
  source: { readonly file: string; readonly url: string; readonly code: HandlerCode },
  rules: CatalogRules,
): ModuleHandler | string {
  const described = describe(raw, rules.defaults);
  if (described.kind === "problems") return described.problems.join("; ");
  const { name, isolation } = described.description;
  if (rules.builtinNames.has(name)) return `the name \`${name}\` is built in`; // (executor.K2)
  if (isolation === "inline" && rules.cap !== null && !rules.inlineAllowed.has(name)) { // (executor.K3)
    return `\`isolation: "inline"\` is refused while handlers.permissionsCap is set, unless handlers.inline names \`${name}\``;
  }
  const problems = rules.checkSchedule?.(described.description) ?? [];
  if (problems.length > 0) return problems.join("; ");
  return handlerOf(source, described.description, rules);
}

function handlerOf(
  { file, url, code }: { readonly file: string; readonly url: string; readonly code: HandlerCode },
  description: Description,
  rules: CatalogRules,
): ModuleHandler {
  const { graceMs, retry, queue, options, schedule, warnings } = description;
  const declared = grantsOf(description.permissions, rules.workingDir);
  const permissions = description.isolation === "inline" // (executor.K3)
    ? ALL_PERMISSIONS
    : intersect(declared, rules.cap);
  return {
    info: {
      name: description.name,
      kind: "module",
      isolation: description.isolation,
      ...limitsOf(NO_LIMITS, description),
      file,
      ...(graceMs === null ? {} : { graceMs }),
      ...(retry === null ? {} : { retry }),
      ...(queue === undefined ? {} : { queue }),
      ...(options === undefined ? {} : { options }),
      ...(schedule === undefined ? {} : { schedule }),
      ...(warnings.length === 0 ? {} : { warnings }),
    },
    url,
    code,
    permissions,
    reduced: description.isolation === "inline" ? [] : reducedKinds(declared, permissions),
  };
}
