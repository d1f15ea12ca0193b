package clienthook

// Forged is for the tests, which are in a package of their own because their bank imports this one.
var Forged = forged
