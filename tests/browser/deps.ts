/**
 * Dependencies of the browser tests only.
 * @module
 */
export { marked } from "marked";
export { chromium } from "playwright-core";
export type { Browser, Locator, Page, Response, Route } from "playwright-core";
