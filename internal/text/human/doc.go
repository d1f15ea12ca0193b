// Package human formats numbers, lists and durations for messages that people read.
package human
