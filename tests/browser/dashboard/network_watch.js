// Runs in the page before its scripts: notes its writes, and loses their answers on request.
{
  const realFetch = fetch;
  /** Posts that change nothing. */
  const ONLY_READS = /^\/(files\/|schedule\/preview)/;
  const latest = new Map();
  let pending = 0;
  const watch = globalThis.watch = {
    writes: [],
    /** The answers to writes are lost, and reads get their earlier answers, so that all buttons stay. */
    isLossy: false,
    isStale: false,
    /** Resolves when no request is under way, and the page has drawn the answers. */
    async idle() {
      for (let calm = 0; calm < 2; calm = pending === 0 ? calm + 1 : 0) {
        await new Promise((resume) => setTimeout(resume, 60));
      }
    },
  };

  const ask = async (address, init) => {
    const { method = "GET", body = "" } = init;
    const { pathname: path } = new URL(address, location.href);
    const isWrite = method !== "GET" && !ONLY_READS.test(path) && !body.includes('"dryRun":true');
    if (method === "GET" && watch.isStale && latest.has(address)) return latest.get(address)();
    // The test needs its node.
    const response = path.endsWith("/drain") ? Response.json({}) : await realFetch(address, init);
    const { status, headers } = response;
    const text = await response.text();
    const copy = () => new Response(text || null, { status, headers });
    if (method === "GET") latest.set(address, copy);
    if (!isWrite) return copy();
    const isReplayed = headers.has("idempotency-replayed");
    watch.writes.push({ request: `${method} ${path}`, status, text, isReplayed });
    if (!watch.isLossy) return copy();
    watch.isStale = true;
    throw new TypeError("Failed to fetch");
  };

  globalThis.fetch = (address, init = {}) => {
    if (init.headers?.accept === "text/event-stream") return realFetch(address, init);
    pending++;
    return ask(address, init).finally(() => pending--);
  };
}
