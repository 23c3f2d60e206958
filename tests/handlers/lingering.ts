/** `ledger` with a grace period that no test outlasts: an attempt that is asked to stop stays under way. */
import ledger from "./ledger.ts";

export default { ...ledger, name: "lingering", grace: "5m" };
