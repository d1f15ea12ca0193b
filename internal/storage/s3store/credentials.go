package s3store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"gopkg.in/ini.v1"
)

// profile is what the shared AWS files say about the selected profile, apart from its keys.
type profile struct {
	name             string
	region, caBundle string
	// credentialsIn names a file that has credential settings for the profile, or that cannot be
	// read and so might have them.
	credentialsIn string
}

// credentialSetting matches the settings that select an identity.
var credentialSetting = regexp.MustCompile(`access_key|^(aws|sso|role|credential|source|login|web)_`)

func readProfile() profile {
	p := profile{name: cmp.Or(os.Getenv("AWS_PROFILE"), "default")}
	for _, path := range []string{sharedFile("AWS_CONFIG_FILE", "config"), sharedFile("AWS_SHARED_CREDENTIALS_FILE", "credentials")} {
		file, err := ini.Load(path)
		if err != nil { // its text may quote a secret
			if !errors.Is(err, fs.ErrNotExist) {
				p.credentialsIn = path
			}
			continue
		}
		for _, name := range []string{ini.DefaultSection, p.name, "profile " + p.name} {
			section := file.Section(name)
			if slices.ContainsFunc(section.KeyStrings(), func(key string) bool { return credentialSetting.MatchString(strings.ToLower(key)) }) {
				p.credentialsIn = path
			}
			p.region = cmp.Or(section.Key("region").String(), p.region)
			p.caBundle = cmp.Or(section.Key("ca_bundle").String(), p.caBundle)
		}
	}
	return p
}

// sharedFile returns the path that a variable names, or else that of a file in ~/.aws.
func sharedFile(variable, name string) string {
	home, err := os.UserHomeDir()
	if err != nil {
		return os.Getenv(variable)
	}
	return cmp.Or(os.Getenv(variable), filepath.Join(home, ".aws", name))
}

// errNoCredentials says that no source has credentials.
var errNoCredentials = errors.New("no S3 credentials found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a shared credentials file")

// findCredentials selects the first source that is configured: the environment, the profile, or the
// role of the machine or container. A source that was asked for and is broken is an error, so that
// a mistake never selects another identity. The default profile may be meant for other programs,
// so a broken one is only a warning.
func findCredentials(p profile, machineRole credentials.Provider, warn func(string)) (credentials.Provider, error) {
	env := &credentials.EnvAWS{}
	if v, _ := env.RetrieveWithCredContext(nil); v.AccessKeyID != "" && v.SecretAccessKey != "" { // it cannot fail
		return env, nil
	} else if v.AccessKeyID != "" || v.SecretAccessKey != "" {
		return nil, errors.New("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together")
	}
	file := &credentials.FileAWSCredentials{}
	if v, err := file.RetrieveWithCredContext(nil); err == nil && v.AccessKeyID != "" && v.SecretAccessKey != "" {
		return file, nil
	}
	if os.Getenv("AWS_PROFILE") != "" || os.Getenv("AWS_SHARED_CREDENTIALS_FILE") != "" { // the parser's error may quote the file
		return nil, fmt.Errorf("cannot read the keys of profile %q from the shared credentials file %s",
			p.name, cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), "~/.aws/credentials"))
	}
	if p.credentialsIn != "" {
		warn(fmt.Sprintf("cannot get keys from the default AWS profile in %s, which leaves only the machine's role: fix or remove the profile", p.credentialsIn))
	}
	if strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true") {
		return nil, errNoCredentials
	}
	return role{machineRole}, nil
}

// role is the last source of credentials, whose failure usually means that the user forgot to set any.
type role struct{ credentials.Provider }

func (r role) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	v, err := r.Provider.RetrieveWithCredContext(cc)
	if err != nil {
		return v, fmt.Errorf("%w (the machine's role is not available: %w)", errNoCredentials, err)
	}
	return v, nil
}
