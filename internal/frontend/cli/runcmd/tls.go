package runcmd

import (
	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/clientserver"
)

// tlsArgs are the flags that choose how the HTTP port is encrypted.
type tlsArgs struct {
	CertFile, KeyFile string
	PlainHTTP         bool
}

func (t *tlsArgs) addCertificateFlags(f *pflag.FlagSet) {
	f.StringVar(&t.CertFile, "tls-cert", "", "serve HTTPS with the PEM certificate chain in `FILE`, which is reloaded when it changes")
	f.StringVar(&t.KeyFile, "tls-key", "", "PEM `FILE` with the private key of --tls-cert")
}

// certificate loads the certificate that the flags name. It returns nil if they name none.
func (t *tlsArgs) certificate() (*clientserver.Certificate, error) {
	switch {
	case t.CertFile == "" && t.KeyFile == "":
		return nil, nil
	case t.CertFile == "" || t.KeyFile == "":
		return nil, exit.Usagef("--tls-cert and --tls-key must be given together").Hint("if one file contains both, give it to both flags")
	case t.PlainHTTP:
		return nil, exit.Usagef("--plain-http cannot be used with --tls-cert: use only one of them")
	}
	c, err := clientserver.LoadCertificate(t.CertFile, t.KeyFile)
	if err != nil {
		return nil, exit.Usagef("cannot use --tls-cert %s with --tls-key %s: %v", t.CertFile, t.KeyFile, err)
	}
	return c, nil
}
