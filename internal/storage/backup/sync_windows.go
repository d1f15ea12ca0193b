package backup

// syncDir does nothing: Windows does not sync directories.
func syncDir(string) error { return nil }
