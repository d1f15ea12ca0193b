// # Where to find things
//
//   - A method that exists: reset in
//     statements.go.
//   - A method in the wrong file: reset in bad.go.
//   - An item without a place.
package shard // want link link
