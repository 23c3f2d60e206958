/** Runs handlers.js with the library whose address is the first argument, for the node at the second. */
import handlers from "./handlers.js";

const [library, url] = Deno.args;
const { createWorker } = await import(library);
await createWorker({ url, handlers }).start();
