// Package agestore encrypts the files of a backup.Store with age (https://age-encryption.org).
//
// An encrypted file has its usual name followed by ".age", and the age command decrypts it. Only
// the head stays plain. Names and sizes are not hidden. Writing needs only public keys, so the
// machine that takes backups cannot read them.
//
// A store is either encrypted or plain: List fails if it finds backup files of the other kind.
//
// Package client must not import this package, so that its users do not link age.
package agestore
