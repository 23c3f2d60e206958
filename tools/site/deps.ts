/**
 * The site's generator, and the parts of it that are used. The gate checks types without these packages.
 * @module
 */
import EleventyClass from "@11ty/eleventy";
import highlightJs from "highlight.js";
import markdownIt from "markdown-it";
export { build as bundle, stop as stopBundler } from "esbuild";

/** The address of Mermaid's script, which draws the diagrams in the browser. */
export const MERMAID: string = import.meta.resolve("@mermaid-js/tiny");

export interface EleventyConfig {
  addTemplate(path: string, text: string, data?: object): void;
  addPassthroughCopy(targets: Readonly<Record<string, string>>): void;
  amendLibrary(language: "md", amend: (library: Markdown) => void): void;
  setLibrary(language: "md", library: Markdown): void;
  setTemplateFormats(formats: readonly string[]): void;
  setUseGitIgnore(use: boolean): void;
}

export interface Token {
  readonly type: string;
  readonly tag: string;
  readonly content: string;
  readonly children: readonly Token[] | null;
  attrGet(name: string): string | null;
  attrSet(name: string, value: string): void;
}

export interface Markdown {
  readonly core: {
    readonly ruler: { push(name: string, rule: (state: { tokens: Token[] }) => void): void };
  };
  readonly renderer: {
    readonly rules: Record<string, (tokens: readonly Token[], at: number) => string>;
  };
  enable(rule: string): void;
  parse(text: string, environment: object): Token[];
}

export const Eleventy: new (
  input: string,
  output: string,
  options: { quietMode: boolean; configPath: false; config(config: EleventyConfig): void },
) => { write(): Promise<unknown> } = EleventyClass;

export const createMarkdown: (
  options: { html: boolean; highlight(code: string, language: string): string },
) => Markdown = markdownIt;

export const highlighter: {
  getLanguage(name: string): object | undefined;
  highlight(code: string, options: { language: string }): { value: string };
} = highlightJs;
