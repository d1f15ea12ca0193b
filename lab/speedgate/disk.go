package main

import (
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// countingDisk is the real file system, and counts its reads and the bytes that are written to it.
// It always has free space, because a server does less background work on a disk that is nearly full.
type countingDisk struct {
	vfs.FS
	writtenBytes atomic.Uint64
	reads        atomic.Uint64
}

// Open implements vfs.FS.
func (d *countingDisk) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	return d.wrap(d.FS.Open(name, opts...))
}

// Create implements vfs.FS.
func (d *countingDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return d.wrap(d.FS.Create(name, category))
}

// OpenReadWrite implements vfs.FS.
func (d *countingDisk) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return d.wrap(d.FS.OpenReadWrite(name, category, opts...))
}

// ReuseForWrite implements vfs.FS.
func (d *countingDisk) ReuseForWrite(oldName, newName string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return d.wrap(d.FS.ReuseForWrite(oldName, newName, category))
}

// GetDiskUsage implements vfs.FS.
func (d *countingDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: 1 << 40, TotalBytes: 1 << 40}, nil
}

// Write counts and discards the lines of the request log.
func (d *countingDisk) Write(lines []byte) (int, error) {
	d.writtenBytes.Add(uint64(len(lines)))
	return len(lines), nil
}

func (d *countingDisk) wrap(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return &countingFile{f, d}, nil
}

// countingFile skips syncs, which cost time but no instructions.
type countingFile struct {
	vfs.File
	disk *countingDisk
}

// ReadAt implements vfs.File.
func (f *countingFile) ReadAt(p []byte, offset int64) (int, error) {
	f.disk.reads.Add(1)
	return f.File.ReadAt(p, offset)
}

// Write implements vfs.File.
func (f *countingFile) Write(p []byte) (int, error) {
	f.disk.writtenBytes.Add(uint64(len(p)))
	return f.File.Write(p)
}

// WriteAt implements vfs.File.
func (f *countingFile) WriteAt(p []byte, offset int64) (int, error) {
	f.disk.writtenBytes.Add(uint64(len(p)))
	return f.File.WriteAt(p, offset)
}

// Sync implements vfs.File.
func (f *countingFile) Sync() error { return nil }

// SyncData implements vfs.File.
func (f *countingFile) SyncData() error { return nil }

// SyncTo implements vfs.File.
func (f *countingFile) SyncTo(int64) (fullSync bool, err error) { return false, nil }
