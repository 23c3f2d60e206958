/**
 * The parser of IP addresses.
 * @module
 */
export { default as ipaddr } from "ipaddr.js";
