package shard

// See docs/page.md, "Limits", and "The id of a payment" in docs/page.md.
// See docs/nowhere.md. // want link
// See docs/page.md, "Nowhere". // want link
const hint = "see \"Nowhere\" in docs/page.md" // want link
