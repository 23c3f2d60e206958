/** The stores of the releases before the last one on Redis, PostgreSQL and MongoDB. stored_test.ts has the others. */
import { testStores } from "./stored_cases.ts";

testStores("earlier");
