// Package tidy checks the repository's own structure; it has nothing but tests. The table in rules_test.go says which package may
// import which, and which must be pure. Other rules: docstrings, words that must not stand in the source, tests that do not sleep,
// links and names in documents that lead somewhere, answer types that are declared only once. The length of a file is limited too.
// The list in allowed_test.go says what frontends may call on the client without package bank.
//
// Every rule is shown to fire on the planted tree in testdata, so that a rule that has gone blind is noticed.
package tidy
