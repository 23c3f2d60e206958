/**
 * Comments: removes the comments of JavaScript or TypeScript, so that their words don't decide how it is compiled.
 *
 * It needs no parser, because it also runs before a compiler is started. A slash after a value is taken for a division,
 * and any other for the start of a regular expression. The result is only searched, and never run.
 * @module
 */

const COMMENT = /\/\/.*|^#!.*|\/\*[^]*?\*\//y;
/** Not directly after other characters, as in an element's text `https://example.com`. */
const JSX_COMMENT = new RegExp(`(?<![^\\s{(;,])(?:${COMMENT.source})`, "y");
/** From the start of a template, or the end of a substitution, up to its end or the next substitution. */
const TEMPLATE_PART = /[`}](?:\\[^]|[^\\])*?(?:`|\$\{)/y;
const REGEXP = /\/(?:\\.|\[(?:\\.|[^\\\]\n])*\]|[^\\/[\n])+\//y;
const OTHER_TOKEN = /(["'])(?:\\\r\n|\\[^]|[^\\\n])*?\1|[\p{ID_Continue}$]+!?|[)\]]!|\+\+|--|\s+/uy;
const VALUE =
  /^(?!(?:return|typeof|case|else|yield|await|default)$)(?:[\p{ID_Continue}$"')\]]|\+\+|--|\/.)|`$/u;

/** `source` with a space in place of each comment. */
export function withoutComments(source: string, { isJsx = false } = {}): string {
  let code = "";
  let at = 0;
  let followsValue = false;
  /** For each open brace: whether it begins a template's substitution. */
  const braces: boolean[] = [];
  const match = (pattern: RegExp): string | undefined => {
    pattern.lastIndex = at;
    return pattern.exec(source)?.[0];
  };
  while (at < source.length) {
    const comment = match(isJsx ? JSX_COMMENT : COMMENT);
    if (comment !== undefined) {
      code += " ";
      at += comment.length;
      continue;
    }
    const char = source.charAt(at);
    let pattern = OTHER_TOKEN;
    if (char === "`" || char === "}" && braces.pop()) pattern = TEMPLATE_PART;
    else if (char === "/" && !followsValue && source[at - 1] !== "<") pattern = REGEXP;
    const token = match(pattern) ?? char;
    if (token.endsWith("{")) braces.push(pattern === TEMPLATE_PART);
    if (token.trim() !== "") followsValue = VALUE.test(token);
    code += token;
    at += token.length;
  }
  return code;
}
