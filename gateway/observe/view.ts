/**
 * View: a list of the fields of an answer that an observer gets, at every depth.
 *
 * Invariant: observe.O2. What a view doesn't list is left out, so a field that is added later is hidden until somebody
 * lists it. That includes the fields of an object that takes the place of a listed text or number.
 * @module
 */

/**
 * `true`: a text, number, boolean or null. A pattern: a text that matches it. An object: these fields. For a list, the
 * view applies to each item. A function: what it returns in place of the whole field.
 */
export type View = true | RegExp | Fields | StandIn;

/** `holder` is the object that has the field. */
export type StandIn = (value: unknown, holder: Readonly<Record<string, unknown>>) => unknown;

export interface Fields {
  readonly [name: string]: View;
  /** For a record whose keys are names, such as those of queues: the view of each entry. */
  readonly [EACH]?: View;
  /** The object gets `valuesHidden: true`, so that no program takes it for one that has no values. */
  readonly [MARKED]?: true;
}

export const EACH: unique symbol = Symbol("each");
export const MARKED: unique symbol = Symbol("marked");

/** The fields with these names, which are separated by spaces. None of them is an object. */
export function plain(...names: readonly string[]): Record<string, true> {
  return Object.fromEntries(names.flatMap((some) => some.split(" ")).map((name) => [name, true]));
}

/** What `view` shows of a JSON value; undefined: nothing (observe.O2). */
export function shownBy(view: View, value: unknown, holder = {}): unknown {
  if (typeof view === "function") return view(value, holder);
  if (value === null) return null;
  if (Array.isArray(value)) {
    return value.map((item) => shownBy(view, item)).filter((item) => item !== undefined);
  }
  if (view === true) return typeof value === "object" ? undefined : value;
  if (view instanceof RegExp) {
    return typeof value === "string" && view.test(value) ? value : undefined;
  }
  if (typeof value !== "object") return undefined;
  const fields = Object.entries(value).flatMap(([name, field]) => {
    const inner = Object.hasOwn(view, name) ? view[name] : view[EACH];
    const shown = inner && shownBy(inner, field, value);
    return shown === undefined ? [] : [[name, shown]];
  });
  return { ...Object.fromEntries(fields), ...view[MARKED] && { valuesHidden: true } };
}

/** What an observer may ask of one route, and what it gets. */
export interface RouteView {
  /** The parameters of the query that it may use, separated by spaces. None may select by a value. */
  readonly query?: string;
  readonly answer: Fields;
}

/** By the ids of the operations. */
export type RouteViews = Readonly<Record<string, RouteView>>;
