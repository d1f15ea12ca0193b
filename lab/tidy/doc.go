// Package tidy checks the structure of the repository. It contains only tests.
//
// The lists in rules_test.go give the order in which folders import each other, and the pure packages.
// The list in allowed_test.go says what frontends may call on the client without package bank.
// Other rules limit the length of files and pages, require doc comments, and refuse dead links,
// sleeping tests, duplicate answer types, and if statements that hide an unrelated statement.
//
// Each rule must also fire on the planted tree in testdata, which shows that it still works.
package tidy
