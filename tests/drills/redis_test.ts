import { drillTest } from "./drill.ts";

await drillTest("redis", ["one-link", "stray-key", "two-halves", "slow-store", "clock-ahead"]);
