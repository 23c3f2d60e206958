/**
 * Dependencies of the browser tests only.
 * @module
 */
export { chromium } from "playwright-core";
export type { Browser, Page, Route } from "playwright-core";
