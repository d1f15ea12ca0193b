package wire

// BankOnly, as the Text of a QueryClosing, asks for the bank's own accounts alone. Servers of
// version 0.2 ignore it and return all accounts.
const BankOnly = "@"
