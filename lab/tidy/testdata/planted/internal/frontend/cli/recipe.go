package cli

type steps interface {
	RefuseMissing()
	ConfirmRefusals()
	RestoreNotes()
	Pay()
}

func pay(c steps) {
	c.RefuseMissing()   // want layer
	c.ConfirmRefusals() // want layer
	c.Pay()
	_ = c.RestoreNotes // want layer
}
