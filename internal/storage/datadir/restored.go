package datadir

import "fmt"

const (
	unconfirmedName       = "UNCONFIRMED"
	restoredName          = "RESTORED"
	restoredMagic   Magic = "RBANKRST"
)

// SetUnconfirmed durably records that this directory was restored on its own, from the named
// backup. Before its server takes part, it must confirm that the other servers were restored from
// the same backup.
func (d *Dir) SetUnconfirmed(backup string) error {
	return d.Write(unconfirmedName, restoredMagic, []byte(backup))
}

// ConfirmRestore durably records that the other servers were restored from the same backup.
func (d *Dir) ConfirmRestore() error {
	if err := d.fs.Rename(d.File(unconfirmedName), d.File(restoredName)); err != nil {
		return fmt.Errorf("record that the restore is confirmed: %w", err)
	}
	return d.Sync()
}

// Restored returns the name that SetUnconfirmed was given, or "" if it is unknown. confirmed is false
// only between SetUnconfirmed and ConfirmRestore.
// Errors: ErrDamaged, ErrForeignDir, ErrNewerFormat.
func (d *Dir) Restored() (backup string, confirmed bool, err error) {
	body, err := d.Read(unconfirmedName, restoredMagic)
	if !isNotExist(err) {
		return string(body), false, err
	}
	body, _ = d.Read(restoredName, restoredMagic) // the name is optional, so damage must not prevent a start
	return string(body), true, nil
}
