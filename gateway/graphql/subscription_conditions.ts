/**
 * SubscriptionConditions: lets a subscription have `@skip` or `@include` with a constant at its top level.
 *
 * The specification forbids that, but programs rely on it. Such a subscription must still select one field.
 * @module
 */
import {
  type DirectiveNode,
  type DocumentNode,
  type GraphQLError,
  type GraphQLSchema,
  Kind,
  type SelectionNode,
  SingleFieldSubscriptionsRule,
  validate,
  visit,
} from "./deps.ts";

const FORBIDDEN = /must not use `@skip` or `@include` directives in the top level/;

/** The `errors` of a document's validation, without those that are only about such conditions. */
export function allowingConditions(
  errors: readonly GraphQLError[],
  schema: GraphQLSchema,
  document: DocumentNode,
): readonly GraphQLError[] {
  const others = errors.filter(({ message }) => !FORBIDDEN.test(message));
  if (others.length === errors.length) return errors;
  const decided = visit(document, {
    Field: withoutConditions,
    FragmentSpread: withoutConditions,
    InlineFragment: withoutConditions,
  });
  return [...others, ...validate(schema, decided, [SingleFieldSubscriptionsRule])];
}

/** `null` removes the selection. */
function withoutConditions(selection: SelectionNode): SelectionNode | null {
  const { directives = [] } = selection;
  if (directives.some((one) => includes(one) === false)) return null;
  return { ...selection, directives: directives.filter((one) => includes(one) === undefined) };
}

/** Undefined: it is another directive, or depends on a variable. */
function includes({ name, arguments: [condition] = [] }: DirectiveNode): boolean | undefined {
  if (condition?.value.kind !== Kind.BOOLEAN) return undefined;
  if (name.value === "include") return condition.value.value;
  return name.value === "skip" ? !condition.value.value : undefined;
}
