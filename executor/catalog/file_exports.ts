/**
 * FileExports: finds the handlers and the hooks among the exports of a handler file.
 *
 * Intuition: the default export is a handler or a list of them. A named export counts only if `defineJob` made it,
 * because files export other things, too.
 *
 * Not here: checking the handlers (description.ts), running the hooks (../file_hooks.ts).
 * @module
 */
import { isDefinedJob } from "../../handler/define.ts";

export type Hook = () => unknown;

/** Something that is exported as a handler; it may not be one. */
export interface ExportedHandler {
  readonly definition: unknown;
  /** Its place in the default export's list, such as `[2]`, or its export's name. Absent: it is the default export. */
  readonly exportedAs?: string;
}

export interface FileExports {
  readonly handlers: readonly ExportedHandler[];
  readonly onStart: Hook | undefined;
  readonly onStop: Hook | undefined;
}

/** Getters may throw: the caller catches. */
export function fileExports(module: unknown): FileExports {
  const { default: main, onStart, onStop, ...others } = Object(module);
  const named = Object.entries(others)
    .filter(([, value]) => isDefinedJob(value))
    .map(([exportedAs, definition]) => ({ definition, exportedAs }));
  const handlers: ExportedHandler[] = [];
  if (Array.isArray(main)) {
    handlers.push(...main.map((definition, at) => ({ definition, exportedAs: `[${at}]` })));
  } else if (main !== undefined && (named.length === 0 || main?.run !== undefined)) {
    handlers.push({ definition: main });
  }
  // The default export may be a named one, or a changed copy of it.
  const names = new Set(handlers.map(({ definition }) => nameOf(definition)));
  for (const one of named) {
    const isKnown = handlers.some(({ definition }) => definition === one.definition);
    if (!isKnown && !names.has(nameOf(one.definition))) handlers.push(one);
  }
  return { handlers, onStart: hookOf(onStart), onStop: hookOf(onStop) };
}

/** The definition of the handler `name`; throws if the file has none. */
export function definitionOf<Definition>({ handlers }: FileExports, name: string): Definition {
  const { definition } = handlers.find((one) => nameOf(one.definition) === name) ??
    (handlers.length === 1 ? handlers[0] : undefined) ?? {};
  if (typeof Object(definition).run === "function") return definition as Definition;
  throw new TypeError(`its file exports no handler \`${name}\` with a function \`run\``);
}

function nameOf(definition: unknown): unknown {
  return Object(definition).name;
}

function hookOf(value: unknown): Hook | undefined {
  return typeof value === "function" ? value as Hook : undefined;
}
