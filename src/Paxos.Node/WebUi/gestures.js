// These rules hold in all views, so that a held key or a resting pointer never answers a question that the visitor has not seen.

/** How far a changing text may still move a button, in pixels. */
const driftPx = 120;

/** The last known position of the pointer. @type {{ x: number, y: number } | undefined} */
let pointer;

/** The button or link on which Enter has gone down. @type {EventTarget | null} */
let pressed = null;

/** Lets Enter act only when it is released, as the space bar does. Otherwise its repeats would also confirm the question that it opens. */
export function watchGestures() {
  addEventListener('keydown', onKeyDown, true);
  addEventListener('keyup', onKeyUp, true);
  addEventListener('click', onClick, true);
  addEventListener('pointermove', notePointer, true);
  addEventListener('pointerdown', notePointer, true);
}

/**
 * Mirrors the row of a button that has just appeared, if the button is at the pointer. Call it for each button that destroys something.
 * @param {HTMLElement} button
 */
export function avoidPointer(button) {
  const { left, right, top, bottom } = button.getBoundingClientRect();
  if (pointer && pointer.x >= left && pointer.x <= right && pointer.y >= top - driftPx && pointer.y <= bottom + driftPx)
    button.parentElement?.classList.toggle('mirrored');
}

/**
 * Enables or disables a button. Unlike the attribute `disabled`, this does not take the keyboard's focus away.
 * @param {HTMLElement} button
 * @param {boolean} isEnabled
 */
export function setEnabled(button, isEnabled) {
  button.ariaDisabled = isEnabled ? null : 'true';
}

/** @param {KeyboardEvent} event */
function onKeyDown(event) {
  const target = /** @type {Element} */ (event.target);
  if (event.key !== 'Enter' || target.matches('textarea'))
    return;
  const opensElsewhere = event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
  const waitsForRelease = target.matches('button') || (target.matches('a') && !opensElsewhere);
  if (!event.repeat)
    pressed = waitsForRelease ? target : null;
  if (event.repeat || waitsForRelease)
    event.preventDefault();
}

/** @param {KeyboardEvent} event */
function onKeyUp(event) {
  if (event.key !== 'Enter')
    return;
  const isClick = pressed === event.target;
  pressed = null;
  if (isClick)
    /** @type {HTMLElement} */ (event.target).click();
}

/** @param {MouseEvent} event */
function onClick(event) {
  if (!(/** @type {Element} */ (event.target).closest('[aria-disabled=true]')))
    return;
  event.preventDefault();
  event.stopPropagation();
}

/** @param {PointerEvent} event */
function notePointer({ clientX: x, clientY: y }) {
  pointer = { x, y };
}
