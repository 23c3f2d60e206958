/**
 * PublicAddress: a node below a path of somebody's proxy.
 *
 * Intuition: some proxies take the path away before they pass a request on, some don't. Both are understood: the routes
 * see neither, and what an answer leads to is below the path again. A slash within an id is written as a comma there,
 * because proxies decode or refuse `%2F` (route.ts).
 * @module
 */
import type { Connection } from "./connection.ts";

/** Answers requests. */
type Fetch = (request: Request, connection?: Connection) => Response | Promise<Response>;

/** `fetch` as seen from `publicUrl`, as in `https://example.com/orrery`; null: as it is. */
export function behindPublicUrl(publicUrl: string | null, fetch: Fetch): Fetch {
  if (publicUrl === null) return fetch;
  const base = new URL(publicUrl).pathname.replace(/\/$/, "");
  return (request, connection) => {
    const inner = base === "" ? request : withoutBase(request, base);
    if (inner === null) {
      return new Response(null, { status: 308, headers: { location: `${base}/` } });
    }
    const answer = fetch(inner, connection);
    const led = (response: Response) => withBase(response, base);
    return answer instanceof Promise ? answer.then(led) : led(answer);
  };
}

/** Null: it asks for the path itself, from where the dashboard would look for its files in the wrong place. */
function withoutBase(request: Request, base: string): Request | null {
  const from = request.url.indexOf("/", request.url.indexOf("://") + 3);
  const path = request.url.slice(from);
  if (!path.startsWith(base)) return request;
  const rest = path.slice(base.length);
  if (rest === "" || rest.startsWith("?")) return null;
  return rest.startsWith("/") ? new Request(request.url.slice(0, from) + rest, request) : request;
}

function withBase(response: Response, base: string): Response {
  const location = response.headers.get("location");
  if (location?.startsWith("/") && !location.startsWith("//")) {
    const [path = "", ...rest] = location.split(/(?=[?#])/);
    response.headers.set("location", [base + path.replaceAll("%2F", ","), ...rest].join(""));
  }
  return response;
}
