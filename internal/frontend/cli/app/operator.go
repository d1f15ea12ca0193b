package app

import "raftbank/internal/bank"

// Operator is the caller of every command. The servers check the rights of its token.
var Operator = bank.Unrestricted()

// AccountsOf returns the bank's accounts, with the rights of the Operator.
func AccountsOf(c Backend) bank.Accounts { return bank.New(c, nil).Accounts(Operator) }

// BooksOf returns the company's books, with the rights of the Operator.
func BooksOf(c Backend) bank.Books { return bank.New(c, nil).Books(Operator) }

// TransfersOf returns the bank's transfers, with the rights of the Operator.
func TransfersOf(c Backend) bank.Transfers { return bank.New(c, nil).Transfers(Operator) }
