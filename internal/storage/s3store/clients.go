package s3store

import (
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// endpoint is the server of a bucket.
type endpoint struct {
	*url.URL
	explicit bool // the user has named it
}

// newClient returns a client that keeps to an explicit endpoint. By default the library replaces
// Amazon's host names with regional dual-stack ones, which private endpoints do not serve.
func (e endpoint) newClient(bucket string, options minio.Options) (*minio.Core, error) {
	c, err := minio.NewCore(e.Host, &options)
	if err != nil {
		return nil, err
	}
	c.SetS3EnableDualstack(strings.Contains(e.Host, "dualstack."))
	// Despite its name, this setting only fixes the host. The library refuses it for a bucket with
	// a dot, which Amazon serves only at the regional host anyway.
	if e.explicit && !strings.Contains(bucket, ".") {
		c.SetS3TransferAccelerate(e.Host)
	}
	return c, nil
}

// clients selects the region of requests. The profile's region is only a guess, because a profile
// is used with buckets of all regions. If the server refuses it, the server is asked instead.
type clients struct {
	guessing *minio.Core // signs for the profile's region
	standard *minio.Core // signs for the configured region, or the one that the server reports
	chosen   atomic.Pointer[minio.Core]
}

func (e endpoint) newClients(bucket string, options minio.Options, profileRegion string) (*clients, error) {
	standard, err := e.newClient(bucket, options)
	if err != nil {
		return nil, err
	}
	c := &clients{standard: standard}
	if profileRegion == "" || options.Region != "" || s3utils.GetRegionFromURL(*e.URL) != "" {
		c.chosen.Store(standard)
		return c, nil
	}
	options.Region = profileRegion
	c.guessing, err = e.newClient(bucket, options)
	return c, err
}

// send makes an attempt with the first client that the server has accepted.
func (c *clients) send(attempt func(*minio.Core) error) (err error) {
	if chosen := c.chosen.Load(); chosen != nil {
		return attempt(chosen)
	}
	for _, candidate := range []*minio.Core{c.guessing, c.standard} {
		err = attempt(candidate)
		if err == nil || minio.ToErrorResponse(err).Code == minio.NoSuchKey {
			c.chosen.Store(candidate)
			break
		}
		if isOutage(err) {
			break
		}
	}
	return err
}
