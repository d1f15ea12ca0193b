package checkcmd

// These names are for the tests that type command lines, which are in an external package.

const DatastorePageRows = datastorePageRows
