/**
 * Dependencies of the sign-in tests only.
 * @module
 */
export { default as Provider } from "oidc-provider";
