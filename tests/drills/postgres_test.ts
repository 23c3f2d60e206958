import { drillTest } from "./drill.ts";

await drillTest("postgres", ["one-way", "closed-port", "one-node", "stray-alone", "clock-jump"]);
