/**
 * StackUrl: a stack names a file either by its URL or, after a source map, by the decoded URL: `My%20Projects` or
 * `My Projects`.
 * @module
 */

/** `url` without percent-encoding; unchanged if it has none that can be decoded. */
export function decodedUrl(url: string): string {
  try {
    return decodeURIComponent(url);
  } catch {
    return url;
  }
}
