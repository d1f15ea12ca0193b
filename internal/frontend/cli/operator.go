package cli

import "raftbank/internal/bank"

// operator is the caller of every command. The servers check the rights of its token.
var operator = bank.Unrestricted()

func accountsOf(c backend) bank.Accounts { return bank.New(c, nil).Accounts(operator) }

func booksOf(c backend) bank.Books { return bank.New(c, nil).Books(operator) }

func transfersOf(c backend) bank.Transfers { return bank.New(c, nil).Transfers(operator) }
