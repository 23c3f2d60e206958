/**
 * What GraphQL needs of third parties. Apart from the program's other imports, because it is loaded with the first
 * GraphQL request, not when a node starts.
 * @module
 */
export { createSchema, createYoga, type Plugin } from "graphql-yoga";
export {
  coerceInputValue,
  getIntrospectionQuery,
  getNullableType,
  getOperationAST,
  GraphQLError,
  GraphQLScalarType,
  isInputObjectType,
  isListType,
  isNonNullType,
  Kind,
  parse,
  SingleFieldSubscriptionsRule,
  typeFromAST,
  validate,
  validateInputValue,
  visit,
} from "graphql";
export type {
  DirectiveNode,
  DocumentNode,
  FieldDefinitionNode,
  FieldNode,
  GraphQLInputType,
  GraphQLSchema,
  InputValueDefinitionNode,
  OperationDefinitionNode,
  SelectionNode,
  SelectionSetNode,
  TypeNode,
  ValueNode,
} from "graphql";
