// Package payouts keeps the earnings of a platform's sellers, which become available some days after
// each sale. README.md explains it.
//
// Amounts are in cents. Every method can be repeated with the same arguments, and must be if its
// outcome is unknown.
package payouts
