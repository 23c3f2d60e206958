/**
 * Where the heartbeat thread's code is. In the packages, tools/sdk/bundle.ts replaces this module by one with the code
 * itself as text, so that the thread also starts inside an application's bundle.
 * @module
 */
export const THREAD_ENTRY: URL | string = new URL("./heartbeat_thread.ts", import.meta.url);
