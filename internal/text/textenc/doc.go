// Package textenc decodes the text that users supply into UTF-8. It is the one decoding step for
// tables, shell scripts, TOML files, tokens and HTTP bodies.
//
// It reads UTF-8, UTF-16 and UTF-32 in either byte order, with or without a byte-order mark, and
// removes the mark. [NewReader] and [Decode] also read lines that are not valid UTF-8 as
// Windows-1252, in which Excel and older Windows editors save text. [NewUnicodeReader] and
// [DecodeUnicode] refuse such lines, for formats that require Unicode, such as JSON.
//
// The output is always valid UTF-8 without NUL characters. Line endings are unchanged. The output
// can be three times as long as the input, so callers apply their size limits to the output.
//
// Start with reader.go.
package textenc
