//go:build kube && linux

package kube

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"
)

type metadata struct {
	Name, Namespace, UID, DeletionTimestamp string
	Labels                                  map[string]string
}

// podSpec has the fields of a pod that the nodes understand. Any other field fails the test.
type podSpec struct {
	InitContainers, Containers    []container
	Volumes                       []volume
	SecurityContext               securityContext
	NodeName, Hostname, Subdomain string
	RestartPolicy, DNSPolicy      string
	EnableServiceLinks            bool
	TerminationGracePeriodSeconds int
	controlPlaneFields
}

// controlPlaneFields have had their effect before a pod reaches a node.
type controlPlaneFields struct {
	Affinity, NodeSelector, Tolerations, TopologySpreadConstraints   any
	SchedulerName, Priority, PreemptionPolicy                        any
	ServiceAccount, ServiceAccountName, AutomountServiceAccountToken any
}

type container struct {
	Name, Image, WorkingDir string
	Command, Args           []string
	Env                     []variable
	EnvFrom                 []struct{ SecretRef, ConfigMapRef struct{ Name string } }
	Lifecycle               struct {
		PreStop hook
	}
	Ports []struct {
		Name, Protocol string
		ContainerPort  int
	}
	VolumeMounts []struct {
		Name, MountPath string
		ReadOnly        bool
	}
	SecurityContext                             securityContext
	StartupProbe, ReadinessProbe, LivenessProbe *probe

	// These are accepted, but have no effect.
	Resources, ImagePullPolicy, TerminationMessagePath, TerminationMessagePolicy any
}

type hook struct {
	Delay struct{ Seconds int } `json:"sleep"`
}

type variable struct {
	Name, Value string
	ValueFrom   *struct {
		FieldRef        struct{ APIVersion, FieldPath string }
		ConfigMapKeyRef *struct{ Name, Key string }
	}
}

// securityContext is that of a pod or a container. Ids are 0 if they are not set.
type securityContext struct {
	RunAsUser, RunAsGroup, FSGroup int
	FSGroupChangePolicy            string
	ReadOnlyRootFilesystem         bool

	// Pod Security admission requires these. All but the seccomp filter always apply.
	RunAsNonRoot, AllowPrivilegeEscalation, SeccompProfile any
	Capabilities                                           struct{ Drop []string }
}

type probe struct {
	HTTPGet struct {
		Scheme, Path string
		Port         any // a name or a number
	}
	PeriodSeconds, TimeoutSeconds, FailureThreshold, SuccessThreshold int
}

type volume struct {
	Name                  string
	Secret, ConfigMap     *projection
	EmptyDir              *struct{ Medium, SizeLimit string }
	PersistentVolumeClaim *struct {
		ClaimName string
		ReadOnly  bool
	}
}

// projection selects the files of a Secret or ConfigMap.
type projection struct {
	Name, SecretName string
	DefaultMode      uint32
	Items            []item
}

type item struct{ Key, Path string }

var errUnsupported = errors.New("the stand-in for the nodes does not implement this")

func parsePodSpec(text []byte) (podSpec, error) {
	var spec podSpec
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&spec); err != nil {
		return spec, fmt.Errorf("%w: %w", errUnsupported, err)
	}
	if spec.DNSPolicy != "ClusterFirst" {
		return spec, fmt.Errorf("%w: dnsPolicy %s", errUnsupported, spec.DNSPolicy)
	}
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		if !c.SecurityContext.ReadOnlyRootFilesystem {
			return spec, fmt.Errorf("%w: a writable root in container %s", errUnsupported, c.Name)
		}
	}
	return spec, nil
}

func TestNodesRefuseWhatTheyDoNotImplement(t *testing.T) {
	const plain = `"securityContext": {"readOnlyRootFilesystem": true}`
	for containers, want := range map[string]error{
		`{` + plain + `}`: nil,
		`{}`:              errUnsupported,
		`{` + plain + `, "livenessProbe": {"grpc": {}}}`: errUnsupported,
	} {
		_, err := parsePodSpec([]byte(`{"dnsPolicy": "ClusterFirst", "containers": [` + containers + `]}`))
		if !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", containers, err, want)
		}
	}
}
