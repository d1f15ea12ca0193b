// Package zonename knows the former names of time zones, such as Canada/Pacific.
//
// Debian and Ubuntu ship those names in the separate package tzdata-legacy. Without it, package time
// silently takes their rules from the copy that is built into the program, which updates of the
// machine do not reach. Load therefore reads a zone under its current name.
package zonename
