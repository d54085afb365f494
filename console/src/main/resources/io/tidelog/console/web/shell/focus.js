// A browser drops the keyboard's focus when its element is removed or disabled. This keeps it nearby, on every page.

/** @param {Element} element */
const nameOf = (element) => element.ariaLabel ?? element.textContent

/** @param {HTMLElement} element */
const isUsable = (element) => element.isConnected && !element.matches(':disabled')

/** @param {HTMLElement | null} element @returns {HTMLElement[]} itself, and then its ancestors */
const pathFrom = (element) => (element ? [element, ...pathFrom(element.parentElement)] : [])

/**
 * Moves a dropped focus to the nearest element that remains, where Enter does nothing and Tab continues.
 * If the control returns, such as a button after its page has loaded, it gets the focus back.
 */
export function keepFocus() {
  /** @type {HTMLElement[]} */
  let path = []
  /** @type {HTMLElement | undefined} */
  let holder
  document.addEventListener('focusin', ({ target }) => {
    if (target === holder || !(target instanceof HTMLElement)) return
    path = pathFrom(target)
    holder = undefined
  })
  document.addEventListener('pointerdown', () => (path = []))
  new MutationObserver(() => {
    const [control] = path
    const isDropped = control && !isUsable(control) && [document.body, control].some((one) => one === document.activeElement)
    if (!isDropped && !(control && holder === document.activeElement)) return
    const around = path.slice(1).find((one) => isUsable(one) && one.getClientRects().length > 0)
    const similar = /** @type {HTMLElement[]} */ ([...(around?.querySelectorAll(control.localName) ?? [])])
    const twins = similar.filter((one) => isUsable(one) && nameOf(one) === nameOf(control) && nameOf(one))
    if (isUsable(control)) control.focus({ preventScroll: true })
    else if (twins.length === 1) twins[0].focus({ preventScroll: true })
    else if (isDropped && around) hold(around)
  }).observe(document.body, { subtree: true, childList: true, attributeFilter: ['disabled'] })

  /** @param {HTMLElement} element */
  function hold(element) {
    holder = element
    if (!element.hasAttribute('tabindex')) {
      element.tabIndex = -1
      element.addEventListener('blur', () => element.removeAttribute('tabindex'), { once: true })
    }
    element.focus({ preventScroll: true })
  }
}
