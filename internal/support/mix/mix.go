package mix

import "math/bits"

// Constants to mix with, taken from the digits of pi (Blowfish's P-array).
const (
	K0 = 0x243f6a8885a308d3
	K1 = 0x13198a2e03707345
	K2 = 0xa4093822299f31d1
	K3 = 0x082efa98ec4e6c89
	K4 = 0x452821e638d01377
	K5 = 0xbe5466cf34e90c6d
)

// Fold multiplies two numbers to 128 bits and folds the product to 64 bits, as wyhash does.
func Fold(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a, b)
	return hi ^ lo
}
