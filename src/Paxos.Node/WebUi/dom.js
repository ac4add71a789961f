/**
 * Creates an element. Text is always set as text, so data cannot become HTML.
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} name
 * @param {Record<string, unknown>} [attributes] `onclick` and other functions become listeners. `class` and others become attributes.
 * False, null and undefined leave the attribute out.
 * @param {...(Node | string | number | null | undefined | false)} children
 * @returns {HTMLElementTagNameMap[K]}
 */
export function h(name, attributes = {}, ...children) {
  return /** @type {HTMLElementTagNameMap[K]} */ (fill(document.createElement(name), attributes, children));
}

/**
 * Creates an element of SVG, with the same rules as {@link h}.
 * @template {keyof SVGElementTagNameMap} K
 * @param {K} name
 * @param {Record<string, unknown>} [attributes]
 * @param {...(Node | string | number | null | undefined | false)} children
 * @returns {SVGElementTagNameMap[K]}
 */
export function svg(name, attributes = {}, ...children) {
  return /** @type {SVGElementTagNameMap[K]} */ (fill(document.createElementNS('http://www.w3.org/2000/svg', name), attributes, children));
}

/**
 * @param {Element} element
 * @param {Record<string, unknown>} attributes
 * @param {(Node | string | number | null | undefined | false)[]} children
 */
function fill(element, attributes, children) {
  for (const [key, value] of Object.entries(attributes)) {
    if (value === false || value === null || value === undefined)
      continue;
    if (typeof value === 'function')
      element.addEventListener(key.replace(/^on/, ''), /** @type {EventListener} */ (value));
    else
      element.setAttribute(key, value === true ? '' : String(value));
  }
  element.append(...children.filter((child) => child !== false && child !== null && child !== undefined).map((child) =>
    typeof child === 'number' ? String(child) : /** @type {Node | string} */ (child)));
  return element;
}

/**
 * Makes an element equal to another one, with as few changes as possible. So the visitor's selection stays, and changes can be animated.
 * Listeners are not copied.
 * @param {Element} shown
 * @param {Element} wanted
 */
export function update(shown, wanted) {
  for (const { name } of [...shown.attributes]) {
    if (!wanted.hasAttribute(name))
      shown.removeAttribute(name);
  }
  for (const { name, value } of wanted.attributes) {
    if (shown.getAttribute(name) !== value)
      shown.setAttribute(name, value);
  }
  const children = [...wanted.childNodes];
  while (shown.childNodes.length > children.length)
    shown.lastChild?.remove();
  children.forEach((child, i) => {
    const old = shown.childNodes[i];
    if (!old)
      shown.append(child);
    else if (old.nodeName !== child.nodeName)
      old.replaceWith(child);
    else if (old instanceof Element && child instanceof Element)
      update(old, child);
    else if (old.nodeValue !== child.nodeValue)
      old.nodeValue = child.nodeValue;
  });
}
