/**
 * SubscriptionConditions: lets a subscription have `@skip` or `@include` with a constant at its top level.
 *
 * The specification forbids that, but programs rely on it. Such a subscription must still select one field.
 * @module
 */
import {
  type DirectiveNode,
  type DocumentNode,
  type GraphQLSchema,
  Kind,
  type Plugin,
  type SelectionNode,
  SingleFieldSubscriptionsRule,
  validate,
  visit,
} from "./deps.ts";

const FORBIDDEN = /must not use `@skip` or `@include` directives in the top level/;

export const SUBSCRIPTION_CONDITIONS: Plugin = {
  onValidate: ({ params: { schema, documentAST } }) => ({ result, setResult }) =>
    setResult([...allowingConditions(result, schema, documentAST)]),
};

/** The `errors` of a document's validation, without those that are only about such conditions. */
function allowingConditions(
  errors: readonly Error[],
  schema: GraphQLSchema,
  document: DocumentNode,
): readonly Error[] {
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
