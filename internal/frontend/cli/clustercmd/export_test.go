package clustercmd

// These names are for the tests that type command lines, which are in an external package.

const ReplaceQuietly = replaceQuietly

var Spare = spare
var SpareText = spareText
var StorageNotes = storageNotes
