//go:build !linux

package main

import (
	"errors"
	"os"
)

func diskOf(string) (string, error) { return "", errors.ErrUnsupported }

func evict(*os.File) error { return errors.ErrUnsupported }
