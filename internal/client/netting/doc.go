// Package netting adds up the parts of a payment, whether they have accounts by number or by name.
package netting
