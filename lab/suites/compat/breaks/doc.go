// Package breaks reads the list of intended differences from the recordings of releases, for the suites
// compat and clients. The list is testdata/breaks.txt in lab/suites/compat, which explains its format.
//
// Read first: Read.
package breaks
