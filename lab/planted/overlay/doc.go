// Package overlay applies the mutations of the planted bugs to copies of source files, for use with
// go build -overlay. Package planted describes the format of the mutation files.
//
// The overlay also adds a file to package planted, with the constants by which the mutations refer
// to their bugs.
package overlay
