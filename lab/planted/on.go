package planted

// Built reports whether this program was built with the mutations. One of the mutations sets it to
// true.
const Built = false

// active is the bug of this process. It is set before the code under test runs.
var active Bug

// On reports whether a bug is enabled. Mutations call it.
func On(b Bug) bool { return b == active }

// Plant makes b the only bug of this process; None removes it. It returns false if the program was
// built without the mutations, in which case the call has no effect.
func Plant(b Bug) bool {
	active = b
	return Built
}
