package runcmd

// These names are for the tests that type command lines, which are in an external package.

var DefaultPortTaken = defaultPortTaken
var IsEmptyDir = isEmptyDir
var MovePorts = movePorts
var RunShell = runShell
