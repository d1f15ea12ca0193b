// Package bookstable prints the company's chart and reports as tables. The table format is laid out
// for reading, with one block per currency. The other formats have the columns of package lists.
//
// It reads nothing from the bank and computes no amount.
package bookstable
