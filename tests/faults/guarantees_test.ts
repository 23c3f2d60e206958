/**
 * Random handler programs, job options, changes of settings and faults on real nodes, judged by the handlers' own
 * record. tests/README.md says how to run it for longer, with one seed, or against a release.
 * @module
 */
import { guaranteesTest } from "./guarantees/seeds.ts";
import { STORES } from "./guarantees/stores.ts";

for (const [name, openStore] of Object.entries(STORES)) guaranteesTest(name, openStore);
