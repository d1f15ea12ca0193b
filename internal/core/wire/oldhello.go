package wire

import (
	"bufio"
	"encoding/binary"
	"errors"
	"hash/crc32"
)

// Release 0.1.0 closes the connection without a reply when it sees a later frame version. It can
// only be recognised by its reply to a Hello of its own version.
const (
	firstVersion    = 2
	firstHelloBytes = 41 // role 1, bank 16, key 4, server 4, nonce 16
)

// FirstHello returns a client's Hello as release 0.1.0 encodes it. It contains no token.
func FirstHello() []byte {
	body := make([]byte, 2+firstHelloBytes)
	body[0], body[1], body[2] = firstVersion, 1, 1 // that release's codes for Hello and for a client
	frame := binary.LittleEndian.AppendUint32(nil, uint32(len(body)))
	return append(binary.LittleEndian.AppendUint32(frame, crc32.Checksum(body, castagnoli)), body...)
}

// IsFirstReply reports whether the next frame is an intact frame of release 0.1.0.
func IsFirstReply(r *bufio.Reader) bool {
	header, err := r.Peek(HeaderBytes)
	if err != nil || header[prefixBytes] != firstVersion {
		return false
	}
	_, err = ReadFrameMax(r, firstReadBytes)
	return errors.Is(err, ErrVersion)
}
