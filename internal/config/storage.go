package config

import (
	"fmt"
	"strings"
)

// Storage bounds a server's caches and the size of its log. It is the file's [storage] table.
type Storage struct {
	LogMemoryMiB     int64 `toml:"log_memory_mib"`
	IndexWindow      int64 `toml:"index_window"`
	IndexMemoryMiB   int64 `toml:"index_memory_mib"`
	IndexFilterMiB   int64 `toml:"index_filter_mib"` // 0: follows the server's memory
	HistoryMemoryMiB int64 `toml:"history_memory_mib"`
	LogSegmentMiB    int64 `toml:"log_segment_mib"`
	CheckpointMiB    int64 `toml:"checkpoint_mib"`
	MaxLogMiB        int64 `toml:"max_log_mib"`
}

// A StorageField describes one setting of a Storage.
type StorageField struct {
	Key      string // in the file
	Flag     string // of raftbank server
	Value    *int64
	Min, Max int64
	Meaning  string
}

// DefaultStorage returns the settings that apply unless the file or a flag overrides them.
func DefaultStorage() Storage {
	return Storage{LogMemoryMiB: 32, IndexWindow: 1 << 18, IndexMemoryMiB: 32, HistoryMemoryMiB: 4,
		LogSegmentMiB: 8, CheckpointMiB: 64, MaxLogMiB: 1024}
}

// Fields returns the settings of s. Each Value points into s.
func (s *Storage) Fields() []StorageField {
	return []StorageField{
		{"log_memory_mib", "log-memory", &s.LogMemoryMiB, 1, 1 << 16, "keep the newest `MIB` of log entries in memory"},
		{"index_window", "index-window", &s.IndexWindow, 1 << 10, 1 << 26, "keep at least this many recent transfer `IDS` in memory"},
		{"index_memory_mib", "index-memory", &s.IndexMemoryMiB, 1, 1 << 16, "size of the id index cache, in `MIB`"},
		{"index_filter_mib", "index-filter", &s.IndexFilterMiB, 0, 1 << 16, "use up to `MIB` for the filter that recognizes new text ids and random UUIDs; by default, or with 0, this follows the server's memory"},
		{"history_memory_mib", "history-memory", &s.HistoryMemoryMiB, 1, 1 << 16, "size of the history cache, in `MIB`"},
		{"log_segment_mib", "log-segment", &s.LogSegmentMiB, 1, 1 << 10, "size of each log segment file, in `MIB`"},
		{"checkpoint_mib", "checkpoint-size", &s.CheckpointMiB, 1, 1 << 20, "write a checkpoint after every `MIB` of log"},
		{"max_log_mib", "max-log", &s.MaxLogMiB, 1, 1 << 30, "keep up to `MIB` of log for a server that is down or behind"},
	}
}

// problems returns an error for each setting that is out of range.
func (s *Storage) problems() (all []error) {
	for _, f := range s.Fields() {
		if err := f.Check(f.Key); err != nil {
			all = append(all, fmt.Errorf("storage: %w", err))
		}
	}
	return all
}

// Check returns an error if the value is out of range. The error refers to the setting as name.
func (f *StorageField) Check(name string) error {
	if *f.Value < f.Min || *f.Value > f.Max {
		return fmt.Errorf("%s is %d: must be between %d and %d", name, *f.Value, f.Min, f.Max)
	}
	return nil
}

// FormatStorage returns a [storage] table with the settings that differ from their defaults, or ""
// if none does.
func FormatStorage(s Storage) string {
	var b strings.Builder
	usual := DefaultStorage()
	defaults := usual.Fields()
	for i, f := range s.Fields() {
		if *f.Value == *defaults[i].Value {
			continue
		}
		if b.Len() == 0 {
			b.WriteString("\n[storage]\n")
		}
		fmt.Fprintf(&b, "%s = %d\n", f.Key, *f.Value)
	}
	return b.String()
}
