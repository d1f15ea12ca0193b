package report

// AddedServers is the result of add-servers prepare and add-servers finish.
type AddedServers struct {
	Servers  []AddedServer `json:"servers"`
	Config   string        `json:"config,omitempty"`   // the file that prepare has extended
	Commands []string      `json:"commands,omitempty"` // to run before finish
}

// AddedServer is a server that a cluster gains.
type AddedServer struct {
	Cluster string `json:"cluster"`
	Server  int    `json:"server"`
	Addr    string `json:"addr"`
}
