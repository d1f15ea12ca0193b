package clienthook

// Forged exports forged to the tests. They are in an external package to avoid an import cycle with
// their test bank.
var Forged = forged
