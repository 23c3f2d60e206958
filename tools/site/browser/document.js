/**
 * Document: makes elements, and loads the site's larger scripts when they are needed.
 * @module
 */

/** The way from this page to the site's root. */
export const UP = document.documentElement.dataset.up ?? "";

/**
 * @param {string} tag
 * @param {Record<string, string | number>} properties
 * @param {...(Node | string)} children
 */
export function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

/** @param {string} name */
export function loadScript(name) {
  return new Promise((resolve, reject) => {
    const script = document.createElement("script");
    script.src = `${UP}assets/${name}`;
    script.onload = resolve;
    script.onerror = () => reject(new Error(`The page could not load ${script.src}.`));
    document.head.append(script);
  });
}
