// Package iso4217 knows the standard currencies: the current ones of ISO 4217, and the withdrawn and
// non-monetary codes that earlier releases accepted. A code never leaves this package and never
// changes its number of decimal places.
package iso4217
