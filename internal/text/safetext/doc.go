// Package safetext prepares users' text for output, so that it cannot control a terminal, reorder
// the text around it, or run as a formula in a spreadsheet. Ordinary text in any script is
// unchanged, including the joiners and direction marks that Persian, Hebrew and emoji need.
package safetext
