// Package output prints tables and JSON values in the format that the user chose with -o.
package output
