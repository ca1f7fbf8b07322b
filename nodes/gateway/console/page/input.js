// Two rules for the whole page, whose content changes under pointer and keyboard: the second click
// of a double click presses nothing, and the focus never falls back to the body.

const doubleClickMs = 500;
const doubleClickPixels = 8;
const controls = 'button:not([data-repeats]), a, label, input[type=checkbox], .entry';
let lastClick = null;  // {at, x, y, onControl, onRow, open}

// Called during a click on a row: `open` runs if a second click follows, wherever that lands.
export function onDoubleClick(open) {
  if (lastClick) Object.assign(lastClick, { onRow: true, open });
}

// Touch screens may not count clicks, so a quick click on a panel that has just appeared counts, too.
function isRepeat(event) {
  if (event.detail > 1) return true;
  return Boolean(lastClick?.onRow) && !event.target.closest('.table') && event.timeStamp - lastClick.at < doubleClickMs
    && Math.hypot(event.clientX - lastClick.x, event.clientY - lastClick.y) < doubleClickPixels;
}

// Nor does the second click move the focus or select text in whatever the first has opened.
addEventListener('mousedown', (event) => { if (event.detail > 1 && lastClick?.onControl) event.preventDefault(); }, true);

addEventListener('click', (event) => {
  if (event.detail === 0) return;  // by keyboard
  if (!isRepeat(event)) {
    lastClick = { at: event.timeStamp, x: event.clientX, y: event.clientY, onControl: Boolean(event.target.closest(controls)) && !event.target.closest('label') };
    return;
  }
  const open = lastClick?.open;
  if (lastClick) Object.assign(lastClick, { at: event.timeStamp, open: null });
  if (!open && !event.target.closest(controls)) return;
  event.preventDefault();
  event.stopPropagation();
  open?.();
}, true);

let focused = null;
let focusedInPage = null;  // outside dialogs
const labelOf = (element) => element.dataset.name || element.getAttribute('aria-label') || element.name || element.textContent;
const usable = (element) => Boolean(element?.isConnected) && element.getClientRects().length > 0;

// The element that a place wants focused, else the place itself.
export function focusPlace() {
  const home = document.querySelector('main [data-home]');
  (usable(home) ? home : document.querySelector('main'))?.focus({ preventScroll: true });
}

function rescueFocus() {
  if (!focused || usable(focused) || document.querySelector('dialog[open]')) return;
  if (document.activeElement !== document.body && document.activeElement !== focused) return;
  const lost = focusedInPage;
  const successor = usable(lost) ? lost : lost && [...document.querySelectorAll(`main ${lost.localName}`)]
    .find((element) => labelOf(element) === labelOf(lost) && usable(element));
  if (successor) successor.focus({ preventScroll: true });
  else focusPlace();
}

addEventListener('focusin', ({ target }) => {
  focused = target;
  if (!target.closest('dialog')) focusedInPage = target;
});
new MutationObserver(rescueFocus).observe(document.body, { childList: true, subtree: true, attributeFilter: ['hidden'] });
