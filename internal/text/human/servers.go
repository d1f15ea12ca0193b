package human

import "fmt"

// Servers is "server 4" or "servers 4 and 5".
func Servers(ns []int) string {
	if len(ns) == 1 {
		return fmt.Sprintf("server %d", ns[0])
	}
	return "servers " + Numbers(ns)
}
