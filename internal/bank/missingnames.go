package bank

// MissingNames is the part of a response that says why it has numbers in place of names. The
// frontend sets it once for the whole response, from what package missingnames has collected.
type MissingNames struct {
	NamesMissing []string `json:"names_missing,omitempty" doc:"Clusters that did not respond, so that some of their accounts appear by number instead of by name. It is present only at the top level of a response."`
}

// SetNamesMissing sets the field for any response that embeds a MissingNames.
func (m *MissingNames) SetNamesMissing(clusters []string) { m.NamesMissing = clusters }
