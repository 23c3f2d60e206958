/**
 * Stores of earlier releases with data of every kind: all of it is found unchanged, and goes on.
 * This file has every release on SQLite, and the last release on every store. stored_earlier_test.ts has the others.
 */
import { testStores } from "./stored_cases.ts";

testStores("main");
