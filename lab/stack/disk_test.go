package stack

import (
	"strings"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/lab/fixtures/memnet"
)

// A slowDisk delays the syncs of the Raft log, for which the event loop waits, and reads of the
// history.
type slowDisk struct {
	vfs.FS
	syncTime, readTime, badOffset *atomic.Int64
}

func (d slowDisk) OpenReadWrite(name string, category vfs.DiskWriteCategory, options ...vfs.OpenOption) (vfs.File, error) {
	f, err := d.FS.OpenReadWrite(name, category, options...)
	return d.slowed(name, f), err
}

func (d slowDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := d.FS.Create(name, category)
	return d.slowed(name, f), err
}

func (d slowDisk) slowed(name string, f vfs.File) vfs.File {
	if f != nil && strings.Contains(name, "/history-") {
		return slowHistory{f, d.readTime, d.badOffset}
	}
	if f == nil || !strings.HasPrefix(name, dataDir+"/log") {
		return f
	}
	return slowFile{f, d.syncTime}
}

type slowFile struct {
	vfs.File
	syncTime *atomic.Int64
}

func (f slowFile) SyncData() error {
	if d := f.syncTime.Load(); d > 0 {
		pass(time.Duration(d))
	}
	return f.File.SyncData()
}

// setSyncTime sets how long each sync of the log takes on some servers.
func (b *bank) setSyncTime(d time.Duration, nodes ...memnet.Node) {
	for _, node := range nodes {
		b.servers[node].syncTime.Store(int64(d))
	}
}

type slowHistory struct {
	vfs.File
	readTime, badOffset *atomic.Int64
}

func (f slowHistory) ReadAt(b []byte, offset int64) (int, error) {
	isBad := func() bool {
		bad := f.badOffset.Load()
		return bad > 0 && offset <= bad && bad < offset+int64(len(b))
	}
	for end := time.Now().Add(time.Minute); isBad() && time.Now().Before(end); {
		pass(retryPause)
	}
	if d := f.readTime.Load(); d > 0 {
		pass(time.Duration(d))
	}
	return f.File.ReadAt(b, offset)
}

// setReadTime sets how long each read of the history takes on some servers.
func (b *bank) setReadTime(d time.Duration, nodes ...memnet.Node) {
	for _, node := range nodes {
		b.servers[node].readTime.Store(int64(d))
	}
}

// setBadOffset makes the block at an offset of the history take a minute to read on some servers. The
// offset 0 ends that, also for the reads in progress.
func (b *bank) setBadOffset(offset int64, nodes ...memnet.Node) {
	for _, node := range nodes {
		b.servers[node].badOffset.Store(offset)
	}
}
