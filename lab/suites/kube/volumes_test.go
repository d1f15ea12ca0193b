//go:build kube && linux

package kube

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"syscall"
)

// setUpVolumes prepares the pod's volumes. After errNotFound or errConflict, it can be retried.
func (p *pod) setUpVolumes() error {
	p.volumes = map[string]mount{}
	p.projected = map[string]map[string][]byte{}
	security := p.spec.SecurityContext
	for _, v := range p.spec.Volumes {
		m := mount{Source: filepath.Join(p.dir, v.Name), ReadOnly: v.EmptyDir == nil}
		var err error
		if claim := v.PersistentVolumeClaim; claim != nil {
			m.ReadOnly = claim.ReadOnly
			m.Source, err = p.nodes.attach(p, claim.ClaimName)
		} else {
			err = errors.Join(os.MkdirAll(m.Source, 0o777), os.Chmod(m.Source, 0o777))
		}
		if err != nil {
			return err
		}
		p.volumes[v.Name] = m
		if m.ReadOnly || security.FSGroupChangePolicy == "OnRootMismatch" && hasFSGroup(m.Source, security.FSGroup) {
			continue
		}
		if err := applyFSGroup(m.Source, security.FSGroup, 0o660); err != nil {
			return err
		}
	}
	return p.refreshVolumes()
}

func hasFSGroup(dir string, group int) bool {
	var stat syscall.Stat_t
	return syscall.Stat(dir, &stat) == nil && int(stat.Gid) == group && stat.Mode&0o2770 == 0o2770
}

// applyFSGroup gives a tree to a group and adds permissions, as a kubelet does.
func applyFSGroup(dir string, group int, add fs.FileMode) error {
	if group == 0 {
		return nil
	}
	return filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || info.Mode()&fs.ModeSymlink != 0 {
			return err
		}
		mode := info.Mode() | add
		if info.IsDir() {
			mode |= fs.ModeSetgid | 0o110
		}
		return errors.Join(os.Chown(path, -1, group), os.Chmod(path, mode))
	})
}

// refreshVolumes writes the current contents of the pod's Secrets and ConfigMaps.
func (p *pod) refreshVolumes() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, v := range p.spec.Volumes {
		source := cmp.Or(v.Secret, v.ConfigMap)
		if source == nil {
			continue
		}
		files, err := p.fetchFiles(source)
		if err != nil {
			return err
		}
		if maps.EqualFunc(files, p.projected[v.Name], bytes.Equal) {
			continue
		}
		if err := p.project(p.volumes[v.Name].Source, files, fs.FileMode(source.DefaultMode)); err != nil {
			return err
		}
		p.projected[v.Name] = files
	}
	return nil
}

func (p *pod) fetchFiles(source *projection) (map[string][]byte, error) {
	all := struct{ Data map[string][]byte }{map[string][]byte{}}
	var err error
	if source.SecretName != "" {
		err = p.nodes.api.get(p.path("secrets/"+source.SecretName), &all)
	} else {
		var configMap struct{ Data map[string]string }
		err = p.nodes.api.get(p.path("configmaps/"+source.Name), &configMap)
		for key, text := range configMap.Data {
			all.Data[key] = []byte(text)
		}
	}
	if err != nil || source.Items == nil {
		return all.Data, err
	}
	selected := map[string][]byte{}
	for _, item := range source.Items {
		data, ok := all.Data[item.Key]
		if !ok {
			return nil, fmt.Errorf("key %s of %s%s: %w", item.Key, source.SecretName, source.Name, errNotFound)
		}
		selected[item.Path] = data
	}
	return selected, nil
}

// project lays files out as a kubelet does. They belong to root, and each name is a link through
// ..data, which is itself a link that is replaced to update all files at once.
func (p *pod) project(dir string, files map[string][]byte, mode fs.FileMode) error {
	version, err := os.MkdirTemp(dir, "..version")
	if err != nil {
		return err
	}
	for name, data := range files {
		path := filepath.Join(version, name)
		if err := errors.Join(os.WriteFile(path, data, mode), os.Chmod(path, mode)); err != nil {
			return err
		}
		err := os.Symlink("..data/"+name, filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return errors.Join(
		os.Chmod(version, 0o755),
		applyFSGroup(version, p.spec.SecurityContext.FSGroup, 0o440),
		os.Symlink(filepath.Base(version), dir+"/..data_tmp"),
		os.Rename(dir+"/..data_tmp", dir+"/..data"),
	)
}
