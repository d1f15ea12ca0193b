package backupcmd

import (
	"context"
	"errors"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/storage/agestore"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/s3store"
	"raftbank/internal/text/safetext"
)

// storeFlags are the flags that say how to reach and decrypt a location of backups.
type storeFlags struct {
	s3   s3store.Options
	keys agestore.Keys
}

// forReading adds the flags of a command that only reads backups.
func (f *storeFlags) forReading(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.s3.Endpoint, "s3-endpoint", "", "use the S3 server at `URL` (default: $AWS_ENDPOINT_URL, or Amazon S3)")
	flags.StringVar(&f.s3.Region, "s3-region", "", "the bucket is in `REGION` (default: $AWS_REGION, that of the AWS profile, or ask the server)")
	flags.BoolVar(&f.s3.PathStyle, "s3-path-style", false, "always put the bucket in the path of S3 requests, not in the host name")
	flags.StringVar(&f.keys.IdentityFile, "identity", "", "decrypt backups with the age secret keys in `FILE`")
}

// forWriting adds the flags of a command that also writes backups.
func (f *storeFlags) forWriting(cmd *cobra.Command) {
	f.forReading(cmd)
	cmd.Flags().StringSliceVar(&f.keys.Recipients, "recipient", nil, "encrypt backups for the age public `KEY`; may be repeated")
}

// isURL reports whether an argument is a URL, and not a directory of that name.
func isURL(location string) bool {
	return strings.HasPrefix(location, s3store.Scheme) || regexp.MustCompile(`^[A-Za-z][A-Za-z0-9]+://`).MatchString(location) && !deploy.Exists(location)
}

// open returns the store for a directory or an s3:// location.
func (f *storeFlags) open(a *app.App, location string) (backup.Store, error) {
	var store backup.Store = backup.Dir(location)
	var err error
	switch scheme, _, _ := strings.Cut(location, "://"); {
	case location == "":
		return nil, exit.Usagef("the location of the backups is empty: give a directory or s3://BUCKET/PREFIX").Hint("for the service, set BACKUP_TO in backup.env")
	case isURL(location) && scheme == "s3":
		options := f.s3
		options.Warn = func(message string) { a.Tellf("warning: %s", safetext.Escape(message)) }
		store, err = s3store.Open(location, options)
	case isURL(location):
		return nil, exit.Usagef("%s:// is not supported: use a directory or s3://BUCKET/PREFIX", scheme).Hint("for another provider, add --s3-endpoint URL")
	case f.s3.Endpoint != "" || f.s3.Region != "" || f.s3.PathStyle:
		return nil, exit.Usagef("the --s3 flags apply only to s3:// locations, but %s is a directory", location)
	}
	if err == nil {
		store, err = agestore.Wrap(store, f.keys)
	}
	if err != nil {
		return nil, exit.Usagef("%v", err)
	}
	return store, nil
}

// with adapts a function of a store to a command whose first argument is the store's location.
func (f *storeFlags) with(a *app.App, run func(context.Context, backup.Store) error) func(context.Context, []string) error {
	return func(ctx context.Context, args []string) error {
		store, err := f.open(a, args[0])
		if err != nil {
			return err
		}
		return run(ctx, store)
	}
}

// accessError returns the error for the user if err is a failure to reach or decrypt a store,
// which must not be reported as a damaged backup. Otherwise it returns nil.
func accessError(err error) error {
	var access *backup.AccessError
	switch {
	case !errors.As(err, &access):
		return nil
	case access.Temporary:
		return exit.Errorf(client.CodeUnavailable, "%v", access).Hint("run the command again when the store is available")
	}
	return exit.Usagef("%v", access)
}
