//go:build kube && linux

package kube

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

// describe combines the settings of a container, its pod and its image.
func (p *pod) describe(c container) (launch, error) {
	from := p.nodes.images[c.Image]
	if from == nil {
		return launch{}, fmt.Errorf("there is no image %s", c.Image)
	}
	l := launch{Root: from.root, Dir: cmp.Or(c.WorkingDir, from.Config.WorkingDir),
		Network: p.network, Hostname: cmp.Or(p.spec.Hostname, p.Name)}
	if _, err := fmt.Sscanf(from.Config.User, "%d:%d", &l.User, &l.Group); err != nil {
		return l, fmt.Errorf("runAsNonRoot needs a numeric user in the image: %w", err)
	}
	security := p.spec.SecurityContext
	l.User = cmp.Or(c.SecurityContext.RunAsUser, security.RunAsUser, l.User)
	l.Group = cmp.Or(c.SecurityContext.RunAsGroup, security.RunAsGroup, l.Group)
	l.Groups = []int{cmp.Or(security.FSGroup, l.Group)}

	l.Mounts = []mount{
		{"/dev/null", "/dev/null", false},
		{p.dir + "/hosts", "/etc/hosts", true},
		{p.dir + "/resolv.conf", "/etc/resolv.conf", true},
	}
	for _, m := range c.VolumeMounts {
		v := p.volumes[m.Name]
		l.Mounts = append(l.Mounts, mount{v.Source, m.MountPath, v.ReadOnly || m.ReadOnly})
	}
	slices.SortFunc(l.Mounts, func(a, b mount) int { return strings.Compare(a.Target, b.Target) })

	env, err := p.environment(c)
	if err != nil {
		return l, err
	}
	for name, value := range env {
		l.Env = append(l.Env, name+"="+value)
	}
	l.Env = slices.Concat(l.Env, from.Config.Env, []string{"HOME=/", "HOSTNAME=" + l.Hostname})
	if c.Command == nil {
		l.Args = slices.Clone(from.Config.Entrypoint)
	}
	for _, arg := range slices.Concat(c.Command, c.Args) {
		l.Args = append(l.Args, expand(arg, env))
	}
	return l, nil
}

// environment returns the variables that a kubelet gives a container.
func (p *pod) environment(c container) (map[string]string, error) {
	env, err := p.serviceLinks()
	if err != nil {
		return nil, err
	}
	for _, source := range c.EnvFrom {
		values, err := p.fetchFiles(&projection{SecretName: source.SecretRef.Name, Name: source.ConfigMapRef.Name})
		if err != nil {
			return nil, err
		}
		for name, value := range values {
			env[name] = string(value)
		}
	}
	for _, v := range c.Env {
		env[v.Name], err = p.resolve(v, env)
		if err != nil {
			return nil, fmt.Errorf("variable %s: %w", v.Name, err)
		}
	}
	return env, nil
}

func (p *pod) resolve(v variable, earlier map[string]string) (string, error) {
	if v.ValueFrom == nil {
		return expand(v.Value, earlier), nil
	}
	if ref := v.ValueFrom.ConfigMapKeyRef; ref != nil {
		values, err := p.fetchFiles(&projection{Name: ref.Name, Items: []item{{ref.Key, ref.Key}}})
		return string(values[ref.Key]), err
	}
	field := v.ValueFrom.FieldRef.FieldPath
	for name, value := range p.Labels {
		if field == "metadata.labels['"+name+"']" {
			return value, nil
		}
	}
	return "", fmt.Errorf("%w: the field %s", errUnsupported, field)
}

// serviceLinks returns the main variables for the Services of the pod's namespace. Those of a
// Service whose name begins with raftbank look like settings of the program.
func (p *pod) serviceLinks() (map[string]string, error) {
	env := map[string]string{}
	if !p.spec.EnableServiceLinks {
		return env, nil
	}
	var services struct {
		Items []struct {
			Metadata metadata
			Spec     struct {
				ClusterIP string
				Ports     []struct{ Port int }
			}
		}
	}
	err := p.nodes.api.get(p.path("services"), &services)
	for _, s := range services.Items {
		if s.Spec.ClusterIP == "None" {
			continue
		}
		prefix := strings.ToUpper(strings.ReplaceAll(s.Metadata.Name, "-", "_"))
		env[prefix+"_SERVICE_HOST"] = s.Spec.ClusterIP
		env[prefix+"_SERVICE_PORT"] = fmt.Sprint(s.Spec.Ports[0].Port)
		env[prefix+"_PORT"] = fmt.Sprintf("tcp://%s:%d", s.Spec.ClusterIP, s.Spec.Ports[0].Port)
	}
	return env, err
}

var reference = regexp.MustCompile(`\$\$|\$\([^)]*\)`)

// expand replaces $(NAME) and $$. Like Kubernetes, it leaves an undefined name as it is.
func expand(text string, env map[string]string) string {
	return reference.ReplaceAllStringFunc(text, func(match string) string {
		if match == "$$" {
			return "$"
		}
		if value, ok := env[match[2:len(match)-1]]; ok {
			return value
		}
		return match
	})
}

// instance is one run of a container. Unlike a process.Process, it has no standard input, and its
// log has nothing but its output.
type instance struct {
	launch launch
	cmd    *exec.Cmd
	ended  chan struct{}
}

func startContainer(l launch, logPath string) (*instance, error) {
	log, err := os.OpenFile(logPath, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }()
	i := &instance{launch: l, cmd: l.command(), ended: make(chan struct{})}
	i.cmd.Stdout, i.cmd.Stderr = log, log
	if err := i.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = i.cmd.Wait() // the exit code is in ProcessState
		close(i.ended)
	}()
	return i, nil
}

func (i *instance) kill() {
	_ = i.cmd.Process.Kill() // it may have ended
	<-i.ended
}
