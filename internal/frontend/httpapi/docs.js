// Adds the filter, the Copy buttons and the bank's address to the page /docs, which also works
// without them. It shares its origin with the console, so it sends no request and writes no HTML.

/**
 * @param {string} selector
 * @param {ParentNode} parent
 */
const all = (selector, parent = document) => [...parent.querySelectorAll(selector)].filter((node) => node instanceof HTMLElement);

const filter = /** @type {HTMLInputElement} */ (document.getElementById("filter"));
const [count] = all("#count");
const operations = all(".operation");
const wide = matchMedia("(width > 900px)"); // as in docs.css
const confirmationMs = 2000;

/** @param {Element} section */
const linkTo = (section) => all(`nav a[href="#${section.id}"]`)[0];

/** Shows only the operations that have every word of the filter. */
function applyFilter() {
  const words = filter.value.toLowerCase().split(/\s+/).filter(Boolean);
  const filtering = words.length > 0;
  for (const operation of operations) {
    const names = all("h3, .route, .names", operation).map((element) => element.textContent);
    const text = [operation.id, operation.dataset.tag, ...names].join(" ").toLowerCase();
    operation.hidden = !words.every((word) => text.includes(word));
    linkTo(operation).hidden = operation.hidden;
  }
  for (const section of all("#start, #problems")) section.hidden = filtering;
  for (const group of all("nav details")) group.toggleAttribute("open", filtering || wide.matches);
  const found = operations.filter((operation) => !operation.hidden).length;
  count.textContent = filtering ? `${found} of ${operations.length} operations` : "";
}

/**
 * Clears the filter if it hides the target of a link.
 * @param {string} hash
 */
function reveal(hash) {
  const target = document.getElementById(hash.slice(1));
  if (!target || target.offsetParent) return;
  filter.value = "";
  applyFilter();
  target.scrollIntoView();
}

/**
 * @param {HTMLElement} command
 * @param {HTMLElement} button
 */
async function copy(command, button) {
  try {
    await navigator.clipboard.writeText(command.textContent);
    button.textContent = "Copied";
  } catch { // over plain HTTP, only localhost may use the clipboard
    getSelection()?.selectAllChildren(command);
    button.textContent = "Selected: press Ctrl+C";
  }
  setTimeout(() => { button.textContent = "Copy"; }, confirmationMs);
}

// The address goes into shell commands, so it must have no character that a shell would expand.
const address = new URL(".", location.href).href.slice(0, -1);
const plainAddress = /^[\w.:/[\]-]+$/.test(address);
all("#address")[0].hidden = plainAddress;
for (const request of all(".request")) {
  const [button, command] = all("button, pre", request);
  if (plainAddress) command.textContent = command.textContent.replaceAll("$BANK", address);
  button.hidden = false;
  button.addEventListener("click", () => { void copy(command, button); });
}

// The sidebar marks the section that is near the top of the window.
const reading = new IntersectionObserver((changes) => {
  for (const { target, isIntersecting } of changes) {
    linkTo(target).ariaCurrent = isIntersecting ? "location" : null;
    if (isIntersecting && wide.matches) keepInSidebar(linkTo(target));
  }
}, { rootMargin: "-20% 0px -80%" });
for (const section of all("#start, .operation, #problems")) reading.observe(section);

/**
 * Scrolls the sidebar to a link. scrollIntoView would also move the starting point of the Tab key.
 * @param {HTMLElement} link
 */
function keepInSidebar(link) {
  const [sidebar] = all("nav");
  const top = link.offsetTop - sidebar.scrollTop;
  if (top < 0 || top + link.offsetHeight > sidebar.clientHeight) sidebar.scrollBy(0, top - sidebar.clientHeight / 2);
}

filter.addEventListener("input", () => {
  applyFilter();
  scrollTo(0, 0);
});
addEventListener("keydown", (event) => {
  if (event.key !== "/" || event.target === filter || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  filter.focus();
});
addEventListener("click", ({ target }) => {
  if (target instanceof HTMLAnchorElement) reveal(target.hash);
});
addEventListener("hashchange", () => { reveal(location.hash); });
wide.addEventListener("change", applyFilter);
filter.hidden = false;
applyFilter();
