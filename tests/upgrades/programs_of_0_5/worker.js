/** Arguments: the node's address, and that of the library. */
import { withPrefix } from "./handlers.js";

const { createWorker } = await import(Deno.args[1]);
await createWorker({ url: Deno.args[0], handlers: withPrefix("ts.") }).start();
