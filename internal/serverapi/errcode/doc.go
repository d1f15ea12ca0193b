// Package errcode has the table of error codes: whether the bank records each, what it says about the
// request, and what the caller should do next. The Go client, the command line and the HTTP API all
// read it, and tests compare docs/reference/errors.md and the guide's retry table with it.
//
// A retry can get any answer, so a code has AppliedNo only if every copy of the request is refused.
// If a final refusal depends on the bank's state or format level, the bank must therefore record it
// under the id. Otherwise a later copy could succeed.
package errcode
