// Package clustercmd has the commands that show and change the clusters of a running bank: status,
// upgrade, replace, abandon, add-servers and grow.
//
// Read first: status.go.
package clustercmd
