// Package console serves the web console: static pages that call the HTTP API, and the few things
// that the API does not have, such as this client server's throughput and latest failures.
//
// The pages are plain JavaScript modules in files/, without a build step, and load nothing from
// other hosts. They keep to these rules:
//
//   - What the bank stores is only ever set as text (dom.js).
//   - Amounts are BigInts, formatted with the decimal places that the bank reports (format.js).
//   - Every amount comes from the server. The lint rule amounts/no-arithmetic keeps sums out.
//   - A request that moves money keeps its id until its outcome is known (once.js), and its form
//     first shows what is unfinished (unfinished.js) and reads its order again (basis.js).
//   - A list and its download use the same route and parameters, so only the server filters.
//   - Every request goes through api.js, and names its route as the OpenAPI document does.
//   - A user is offered only what the token allows (session.js). The API enforces it.
//
// lint/run checks the modules with tsc and ESLint, against types generated from the OpenAPI
// document: each request's method, route, parameters and body, and the use of its response. A route
// that is not in the document is declared in lint/routes.d.ts. lab/suites/browser presses every button.
//
// SavedPage joins the player of the page "Consensus" and the style sheets into one file.
// docs/recording.html is such a file, and a test in cli/demo fails until it has their latest version.
//
// Read first: files/main.js.
package console
