/**
 * What GraphQL needs of third parties. Apart from the program's other imports, because it is loaded with the first
 * GraphQL request, not when a node starts.
 * @module
 */
export { createSchema, createYoga, type Plugin } from "graphql-yoga";
export {
  getIntrospectionQuery,
  GraphQLError,
  GraphQLScalarType,
  Kind,
  parse,
  SingleFieldSubscriptionsRule,
  validate,
  visit,
} from "graphql";
export type {
  DirectiveNode,
  DocumentNode,
  FieldDefinitionNode,
  FieldNode,
  GraphQLSchema,
  InputValueDefinitionNode,
  OperationDefinitionNode,
  SelectionNode,
  SelectionSetNode,
  TypeNode,
  ValueNode,
} from "graphql";
