//go:build !linux

package main

import "errors"

func saveInstructions() (pid int, err error) {
	return 0, errors.New("counting instructions needs Linux")
}
