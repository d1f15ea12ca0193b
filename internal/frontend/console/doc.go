// Package console is the bank in a browser: static pages, and what this client server saw of its transfers a moment ago. All else
// the pages ask of the HTTP API, as anybody could.
//
// The pages are plain modules and styles in files/, without a build step. main.js leads from an address to its page. Nothing is
// loaded from elsewhere, and what the bank stores is only ever shown as text.
//
// Read first: New, files/main.js.
package console
