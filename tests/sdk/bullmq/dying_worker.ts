/** A worker whose processor kills its process. Arguments: the library, the queue, and the options as JSON. */
const [library, queue, options] = Deno.args;
const { Worker } = await import(library!);
new Worker(queue, () => Deno.kill(Deno.pid, "SIGKILL"), JSON.parse(options!));
