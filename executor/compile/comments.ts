/**
 * Comments: removes the comments of JavaScript or TypeScript, so that their words don't decide how it is compiled.
 *
 * It needs no parser, because it also runs before a compiler is started. A slash after a value is taken for a division,
 * and any other for the start of a regular expression. The result is only searched, and never run.
 * @module
 */

const COMMENT = /\/\/.*|^#!.*|\/\*[^]*?\*\//y;
/** From the start of a template, or the end of a substitution, up to its end or the next substitution. */
const TEMPLATE_PART = /[`}](?:\\[^]|[^\\])*?(?:`|\$\{)/y;
const REGEXP = /\/(?:\\.|\[(?:\\.|[^\\\]\n])*\]|[^\\/[\n])+\//y;
const OTHER_TOKEN = /(["'])(?:\\\r\n|\\[^]|[^\\\n])*?\1|[\p{ID_Continue}$]+!?|[)\]]!|\+\+|--|\s+/uy;
const VALUE =
  /^(?!(?:return|typeof|case|else|yield|await|default)$)(?:[\p{ID_Continue}$"')\]]|\+\+|--|\/.)|`$/u;
const BEFORE_CONDITION = /^(?:if|while|for)$/;

/** `source` with a space in place of each comment. Not for JSX, whose text may look like a comment. */
export function withoutComments(source: string): string {
  let code = "";
  let at = 0;
  let followsValue = false;
  /** For each open brace: whether it begins a template's substitution. */
  const braces: boolean[] = [];
  /** For each open parenthesis: whether it holds a condition, after which a statement begins. */
  const parentheses: boolean[] = [];
  let previous = "";
  const match = (pattern: RegExp): string | undefined => {
    pattern.lastIndex = at;
    return pattern.exec(source)?.[0];
  };
  while (at < source.length) {
    const comment = match(COMMENT);
    if (comment !== undefined) {
      code += " ";
      at += comment.length;
      continue;
    }
    const char = source.charAt(at);
    let pattern = OTHER_TOKEN;
    if (char === "`" || char === "}" && braces.pop()) pattern = TEMPLATE_PART;
    else if (char === "/" && !followsValue) pattern = REGEXP;
    const token = match(pattern) ?? char;
    if (token.endsWith("{")) braces.push(pattern === TEMPLATE_PART);
    if (token === "(") parentheses.push(BEFORE_CONDITION.test(previous));
    if (token.trim() !== "") {
      const endsCondition = char === ")" && parentheses.pop();
      followsValue = !endsCondition && VALUE.test(token);
      previous = token;
    }
    code += token;
    at += token.length;
  }
  return code;
}
