/**
 * DescribedViews: says in the OpenAPI document how an observer's answers differ from their schemas.
 *
 * The schemas keep requiring what all other keys get, because programs are compiled against them.
 * @module
 */
import { type JsonSchema, type NamedSchemas, nameOf, resolved } from "../docs/json_schema.ts";
import { EACH, MARKED, type View } from "./view.ts";

const VALUES_HIDDEN = {
  type: "boolean",
  const: true,
  description:
    "Present only for the scope `observe`: payloads, results and messages are stand-ins, and other fields that may contain values of jobs are absent, even required ones.",
};

/**
 * The sentence for an answer of `schema` that observers get through `view`. Adds `valuesHidden` to the schemas of the
 * objects that the view marks, in place.
 */
export function describeView(view: View, schema: JsonSchema, named: NamedSchemas): string {
  const absent = new Set<string>();
  const visit = (view: View | undefined, one: JsonSchema, place: string, above: View[]): void => {
    if (typeof view !== "object" || view instanceof RegExp || above.includes(view)) return;
    const own = resolved(one, named);
    const prefix = nameOf(one) === undefined ? place : `${nameOf(one)}.`;
    const { anyOf, oneOf, items, properties, required = [] } = own;
    for (const form of anyOf ?? oneOf ?? (items ? [items] : [])) visit(view, form, prefix, above);
    if (properties === undefined) return;
    for (const [name, field] of Object.entries(properties)) {
      const inner = view[name] ?? view[EACH];
      const mayLack = inner === undefined || inner instanceof RegExp && field.items === undefined;
      if (mayLack && required.includes(name)) absent.add(`\`${prefix}${name}\``);
      visit(inner, field, `${prefix}${name}.`, [...above, view]);
    }
    if (view[MARKED]) Object.assign(properties, { valuesHidden: VALUES_HIDDEN });
  };
  visit(view, schema, "", []);
  const lacks = "With the scope `observe`, it lacks the fields that may contain values of jobs";
  return absent.size === 0
    ? `${lacks}.`
    : `${lacks}. Of the required ones, these may be absent: ${[...absent].join(", ")}.`;
}
