// The test adds this script, after axe-core, to a page that it inspects. Each check returns what it
// has found, in words.

{
  /** Matches a number with decimal places or groups of digits, but no part of an IP address. */
  const amounts = /(?<![\w.,])[−+]?\d+(?:(?:,\d{3})*\.\d+|(?:,\d{3})+)(?!\.?\d)/g;

  /** Returns the topmost dialog, or else the page. */
  const front = () => [...document.querySelectorAll("dialog[open]")].at(-1) ?? document.body;

  /** @param {string} selector */
  const visible = (selector) => [...front().querySelectorAll(selector)].filter((element) => element.checkVisibility({ visibilityProperty: true }));

  /** @param {Element} element */
  const quote = (element) => element.outerHTML.slice(0, 160);

  /**
   * Returns the visible matches of a pattern in an element's text.
   * @param {Element} element
   * @param {RegExp} pattern
   */
  function matches(element, pattern) {
    const found = [];
    const texts = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
      const node = texts.currentNode;
      for (const match of node.textContent.matchAll(pattern)) {
        const range = new Range();
        range.setStart(node, match.index);
        range.setEnd(node, match.index + match[0].length);
        if (node.parentElement.checkVisibility({ visibilityProperty: true }) && range.getClientRects().length) found.push(range);
      }
    }
    return found;
  }

  /**
   * Reports whether text is wider than a box around it. That includes a table that scrolls inside
   * its card, where the user would see only the first digits.
   * @param {Range} range
   */
  function sticksOut(range) {
    const { left, right } = range.getBoundingClientRect();
    for (let box = range.startContainer.parentElement; box !== front().parentElement; box = box.parentElement) {
      if (box instanceof SVGElement || ["inline", "contents"].includes(getComputedStyle(box).display)) continue;
      const edges = box.getBoundingClientRect();
      if (left < edges.left - 1 || right > edges.right + 1) return true;
    }
    return false;
  }

  function brokenNumbers() {
    const ranges = [...matches(front(), amounts), ...visible(".n, .sum strong").flatMap((element) => matches(element, /(?<![\d.,])\d+(?![\d.,])/g))];
    return [
      ...ranges.filter((range) => new Set([...range.getClientRects()].map((line) => line.top)).size > 1).map((range) => `${range} wraps in ${quote(range.startContainer.parentElement)}`),
      ...ranges.filter(sticksOut).map((range) => `${range} is cut off in ${quote(range.startContainer.parentElement)}`),
      ...visible("input[inputmode=decimal]").filter((field) => field.scrollWidth > field.clientWidth + 1).map((field) => `${field.value} is cut off in ${quote(field)}`),
    ];
  }

  function misalignedColumns() {
    return visible("table").flatMap((table) => {
      const cells = [...table.querySelectorAll("td.n")].filter((cell) => /^[−+]?[\d,.]+$/.test(cell.textContent));
      return [...Map.groupBy(cells, (cell) => cell.cellIndex).values()].flatMap((column) => {
        const wholes = column.flatMap((cell) => matches(cell, /^[^.]+/g));
        const offset = (/** @type {Range} */ whole) => Math.abs(whole.getBoundingClientRect().right - wholes[0].getBoundingClientRect().right);
        const stray = wholes.find((whole) => offset(whole) > 3); // bold cents are a little wider
        return stray ? `${stray.startContainer.textContent} is not aligned with ${wholes[0].startContainer.textContent}` : [];
      });
    });
  }

  /** Finds a mark whose last word runs into the text after it, as in "refundbakery". */
  function joinedWords() {
    return visible(".dot")
      .filter(({ nextSibling }) => nextSibling instanceof Text && /^[\p{L}\d@]/u.test(nextSibling.data))
      .map((mark) => `no space follows ${quote(mark)}`);
  }

  function sidewaysScrolling() {
    return [document.documentElement, ...document.querySelectorAll("dialog[open]"), ...visible(".scroll")]
      .filter((box) => box.scrollWidth > box.clientWidth + 1)
      .map((box) => `${quote(box.cloneNode(false))} scrolls sideways: it has ${box.scrollWidth} pixels in ${box.clientWidth}`);
  }

  /** Finds what a mouse can use but the Tab key cannot, and controls that do not show their focus. */
  function keyboardObstacles() {
    const controls = "a[href], button, input, select, textarea, summary, [tabindex='0']";
    const stops = visible(controls).filter((control) => control.tabIndex >= 0 && !control.disabled);
    // The arrow keys reach an option, and a link needs no stop if another leads to the same page.
    const reachable = (/** @type {HTMLElement} */ control) =>
      stops.includes(control) || control.disabled || control.role === "option" || stops.some((stop) => stop.href && stop.href === control.href);
    const before = document.activeElement;
    before.blur(); // focusing it again would change nothing
    const unmarked = stops.filter((control) => {
      control.focus({ preventScroll: true, focusVisible: true });
      return [control, control.parentElement].every((element) => getComputedStyle(element).outlineStyle === "none");
    });
    document.activeElement.blur();
    before.focus({ preventScroll: true });
    return [
      ...visible(controls).filter((control) => !reachable(control)),
      ...visible("*").filter((element) => getComputedStyle(element).cursor === "pointer" && !element.closest(`${controls}, label`)),
    ].map((element) => `the Tab key does not reach ${quote(element)}`)
      .concat(unmarked.filter((control) => control.role !== "combobox").map((control) => `${quote(control)} does not show its focus`)); // the search has only a caret
  }

  /** Runs axe-core. A page may replace elements meanwhile, so a violation counts if it is found twice. */
  async function violations() {
    const run = async () => (await axe.run(document, { preload: false, resultTypes: ["violations"] })).violations
      .filter(({ impact }) => impact === "serious" || impact === "critical");
    const first = await run();
    const confirmed = first.length ? (await run()).filter(({ id }) => first.some((earlier) => earlier.id === id)) : [];
    return confirmed.map(({ id, nodes }) => `axe-core's rule ${id} fails ${nodes.length} times, first in ${nodes[0].html.slice(0, 160)}: ${nodes[0].failureSummary}`);
  }

  /** @param {boolean} layoutOnly */
  globalThis.inspect = async (layoutOnly) =>
    [...sidewaysScrolling(), ...brokenNumbers(), ...misalignedColumns(), ...joinedWords(), ...(layoutOnly ? [] : [...keyboardObstacles(), ...await violations()])];
}
