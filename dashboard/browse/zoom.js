/**
 * Zoom: a view of a drawing that is zoomed and panned. Panning is scrolling, so keys and touch do it by themselves.
 * @module
 */
import { button, el, show, svg } from "../parts/dom.js";

const STEP = 1.25;
const SCALE_MAX = 3;
/** A pointer that moves less, in px, clicks. */
const DRAG_MIN = 4;

/** Its scale outlasts a new drawing. */
export class Zoom {
  #scale = 1;
  #drawing = svg("svg");
  #percent = button("100 %", () => this.#zoom(1), { title: "Actual size (0)" });
  node = el("div", {
    class: "flow-graph",
    tabindex: "0",
    role: "region",
    "aria-label": "Graph",
    onkeydown: (event) => this.#key(event),
    onwheel: (event) => this.#wheel(event),
    onpointerdown: (event) => this.#drag(event),
    ondragstart: (event) => event.preventDefault(),
  });
  controls = el(
    "div",
    { class: "row zoom" },
    button("−", () => this.#zoom(this.#scale / STEP), {
      "aria-label": "Zoom out",
      "data-repeats": true,
    }),
    this.#percent,
    button("+", () => this.#zoom(this.#scale * STEP), {
      "aria-label": "Zoom in",
      "data-repeats": true,
    }),
    button("Fit", () => this.#zoom(this.#fitting())),
  );

  /** @param {SVGSVGElement} drawing */
  draw(drawing) {
    this.#drawing = drawing;
    show(this.node, drawing);
    // The view keeps its height, so that the page stays still while zooming.
    this.node.style.height = `${drawing.viewBox.baseVal.height + 32}px`;
    this.#resize();
    return this.node;
  }

  #resize() {
    const { style, viewBox } = this.#drawing;
    for (const side of /** @type {const} */ (["width", "height"])) {
      style[side] = `${viewBox.baseVal[side] * this.#scale}px`;
    }
    this.#percent.textContent = `${Math.round(this.#scale * 100)} %`;
  }

  #fitting() {
    const { offsetWidth, offsetHeight } = this.node;
    const { width, height } = this.#drawing.viewBox.baseVal;
    return Math.min(1, (offsetWidth - 32) / width, (offsetHeight - 16) / height);
  }

  /**
   * What is under `pointer`, or else in the middle, stays there.
   * @param {number} scale
   * @param {{x: number, y: number}} [pointer]
   */
  #zoom(scale, pointer) {
    const view = this.node.getBoundingClientRect();
    const { x, y } = pointer ?? { x: view.x + view.width / 2, y: view.y + view.height / 2 };
    const before = this.#drawing.getBoundingClientRect();
    this.#scale = Math.min(SCALE_MAX, Math.max(scale, this.#fitting() / 2));
    this.#resize();
    const after = this.#drawing.getBoundingClientRect();
    const grown = after.width / before.width;
    this.node.scrollBy(after.x + (x - before.x) * grown - x, after.y + (y - before.y) * grown - y);
  }

  /** @param {KeyboardEvent} event */
  #key({ key, ctrlKey, metaKey }) {
    const factor = { "+": STEP, "=": STEP, "-": 1 / STEP, "0": 1 / this.#scale }[key];
    if (factor !== undefined && !ctrlKey && !metaKey) this.#zoom(this.#scale * factor);
  }

  /**
   * A pinch on a touchpad comes as the wheel with Ctrl.
   * @param {WheelEvent} event
   */
  #wheel(event) {
    if (!event.ctrlKey && !event.metaKey) return;
    event.preventDefault();
    this.#zoom(this.#scale * STEP ** Math.max(-1, Math.min(1, -event.deltaY / 25)), event);
  }

  /** @param {PointerEvent} start */
  #drag(start) {
    const { node } = this;
    const { scrollLeft, scrollTop } = node;
    if (start.pointerType !== "mouse" || start.target === node) return;
    node.onpointermove = ({ x, y, buttons }) => {
      if (buttons !== 1) return void (node.onpointermove = null);
      if (Math.hypot(x - start.x, y - start.y) < DRAG_MIN) return;
      // The click at the end then goes to the view, not to a link in it.
      node.setPointerCapture(start.pointerId);
      node.scrollTo(scrollLeft + start.x - x, scrollTop + start.y - y);
    };
  }
}
