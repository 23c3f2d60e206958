/**
 * The generator of the API's types.
 * @module
 */
export { astToString, default as openapiTS } from "openapi-typescript";
