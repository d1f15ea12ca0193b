// Package console serves the web console: static pages that call the HTTP API, and a list of the
// transfers that this client server has recently handled.
//
// The pages are plain modules and styles in files/, without a build step. main.js leads from an address to its page. Nothing is
// loaded from elsewhere, and what the bank stores is only ever shown as text.
//
// Read first: New, files/main.js.
package console
