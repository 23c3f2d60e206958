/**
 * Hosts: the host names of a node in `node.hosts`, one of which may be its public URL.
 *
 * Intuition: behind a proxy a node is reached by the proxy's name. Every check of a host or an origin uses these names,
 * and links back to the node use the one that is a URL.
 * @module
 */
import { z } from "../deps.ts";
import { refuse } from "./values.ts";

/** The names by which clients reach a node. */
export interface Hosts {
  /** `orrery.example.com`, `orrery.example.com:8443`, `[fd00::1]`: as browsers send them. */
  readonly names: readonly string[];
  /** `https://example.com/orrery`, without a slash at its end; null: none. */
  readonly publicUrl: string | null;
}

const RULE = "must be a host name, or Orrery's public URL";
const HOSTS_MAX = 20;

/** A list of names, one of which may be a URL. */
export function hosts() {
  return z.array(z.string().max(2_000)).max(HOSTS_MAX).transform((texts, context): Hosts => {
    const named = texts.map((text) => ({ text, url: urlOf(text) }));
    const wrong = named.find(({ url }) => url === undefined);
    if (wrong !== undefined) return refuse(context, `${RULE}; ${wrong.text} is neither`);
    const urls = named.filter(({ text }) => text.includes("://"));
    if (urls.length > 1) return refuse(context, "only one may be a URL: the public address");
    const [{ url } = { url: undefined }] = urls;
    return {
      names: [...new Set(named.flatMap(({ url }) => url?.host ?? []))],
      publicUrl: url === undefined ? null : url.origin + url.pathname.replace(/\/+$/, ""),
    };
  });
}

function urlOf(text: string): URL | undefined {
  const isUrl = /^https?:\/\//i.test(text);
  const url = URL.parse(isUrl ? text : `http://${text}`);
  if (url === null || url.username !== "" || /[?#@\s\\%]/.test(text)) return undefined;
  return isUrl || (url.pathname === "/" && !text.includes("/")) ? url : undefined;
}
