/**
 * JsonScalar: the scalar `JSON`: any JSON, its numbers digit by digit.
 * @module
 */
import { parseExact } from "../../runtime/json/numbers.ts";
import { GraphQLScalarType, Kind, type ValueNode } from "./deps.ts";

type Variables = Readonly<Record<string, unknown>> | null | undefined;

/** The scalar; values in answers and variables are JSON already. */
export const JSON_SCALAR = new GraphQLScalarType({
  name: "JSON",
  description: "Any JSON value. Numbers keep their full precision.",
  parseValue: (value) => value,
  parseLiteral: valueOf,
});

/** The value that stands in a document. */
function valueOf(node: ValueNode, variables?: Variables): unknown {
  switch (node.kind) {
    case Kind.NULL:
      return null;
    case Kind.INT:
    case Kind.FLOAT:
      return parseExact(node.value);
    case Kind.STRING:
    case Kind.BOOLEAN:
    case Kind.ENUM:
      return node.value;
    case Kind.LIST:
      return node.values.map((item) => valueOf(item, variables));
    case Kind.OBJECT:
      return Object.fromEntries(
        node.fields.map(({ name, value }) => [name.value, valueOf(value, variables)]),
      );
    case Kind.VARIABLE:
      return variables?.[node.name.value];
  }
}
