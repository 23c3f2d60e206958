/**
 * Dependencies of the browser tests only.
 * @module
 */
export { chromium } from "playwright-core";
export type { Browser, Locator, Page, Route } from "playwright-core";
