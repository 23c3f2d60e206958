/**
 * A worker that is killed in its first job. Arguments: the library, the queue, the options as JSON.
 * @module
 */
const [specifier, queue, options] = Deno.args;
const { Worker } = await import(specifier!);
new Worker(queue, () => Deno.kill(Deno.pid, "SIGKILL"), JSON.parse(options!));
// The test may end before a job comes.
await Deno.stdin.read(new Uint8Array(1));
Deno.exit();
