/**
 * Third parties that only the tests of databases need.
 * @module
 */
export { BSON } from "mongodb";
export { sql } from "drizzle-orm";
export { drizzle } from "drizzle-orm/node-postgres";
export { Pool } from "pg";
