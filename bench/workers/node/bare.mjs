// Node.js without a library, to compare its memory.
import { endOfInput, say } from "./drain.mjs";

say("ready");
await endOfInput();
