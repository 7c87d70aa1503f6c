//go:build !quick

package lint

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/schema"
	"go.yaml.in/yaml/v3"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	kubernetes "sigs.k8s.io/yaml"
)

// manifests are the objects of deploy/kubernetes, by kind. Fields that the API does not
// know are refused [PKG-3].
func manifests(t *testing.T) map[string]any {
	t.Helper()
	text, err := os.ReadFile("../../../deploy/kubernetes/muster.yaml")
	if err != nil {
		t.Fatal(err)
	}
	objects := map[string]any{}
	for documents := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var document map[string]any
		if err := documents.Decode(&document); errors.Is(err, io.EOF) {
			return objects
		} else if err != nil {
			t.Fatal(err)
		}
		kind, version := document["kind"].(string), document["apiVersion"]
		types := map[string]struct {
			version string
			object  any
		}{
			"Service": {"v1", &core.Service{}}, "StatefulSet": {"apps/v1", &apps.StatefulSet{}},
			"PodDisruptionBudget": {"policy/v1", &policy.PodDisruptionBudget{}}, "ConfigMap": {"v1", &core.ConfigMap{}},
		}
		into, ok := types[kind]
		if !ok || into.version != version {
			t.Fatalf("%s of %v is not known here", kind, version)
		}
		one, err := yaml.Marshal(document)
		if err == nil {
			err = kubernetes.UnmarshalStrict(one, into.object)
		}
		if err != nil {
			t.Errorf("%s: %v", kind, err)
		}
		objects[kind] = into.object
	}
}

// The parts of the manifests fit together.
func TestKubernetes(t *testing.T) {
	objects := manifests(t)
	set, budget := objects["StatefulSet"].(*apps.StatefulSet), objects["PodDisruptionBudget"].(*policy.PodDisruptionBudget)
	labels := set.Spec.Template.Labels
	for name, selector := range map[string]map[string]string{
		"StatefulSet": set.Spec.Selector.MatchLabels, "budget": budget.Spec.Selector.MatchLabels, "Service": objects["Service"].(*core.Service).Spec.Selector,
	} {
		for key, value := range selector {
			if labels[key] != value {
				t.Errorf("the selector of the %s does not select the pods", name)
			}
		}
	}
	if left := *set.Spec.Replicas - budget.Spec.MaxUnavailable.IntVal; left <= *set.Spec.Replicas/2 {
		t.Errorf("the budget leaves %d of %d nodes, which is no majority", left, *set.Spec.Replicas)
	}
	volumes := map[string]bool{}
	for _, v := range set.Spec.Template.Spec.Volumes {
		volumes[v.Name] = true
	}
	for _, v := range set.Spec.VolumeClaimTemplates {
		volumes[v.Name] = true
	}
	for _, c := range append(set.Spec.Template.Spec.InitContainers, set.Spec.Template.Spec.Containers...) {
		for _, m := range c.VolumeMounts {
			if !volumes[m.Name] {
				t.Errorf("container %s mounts %s, which is no volume", c.Name, m.Name)
			}
		}
	}
}

func composeFile(t *testing.T, folder string) (file map[string]any) {
	text, err := os.ReadFile("../../../deploy/" + folder + "/compose.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}
	if err := schema.Validate(file); err != nil {
		t.Error(err)
	}
	return file
}

// Docker would mount an empty folder in place of a file that is missing.
func TestComposeOfOneServer(t *testing.T) {
	for name, service := range composeFile(t, "docker")["services"].(map[string]any) {
		for _, volume := range service.(map[string]any)["volumes"].([]any) {
			source, _, _ := strings.Cut(volume.(string), ":")
			if _, err := os.Stat("../../../deploy/docker/" + source); err != nil && source[0] == '.' {
				t.Errorf("service %s: %v", name, err)
			}
		}
	}
}

func TestCompose(t *testing.T) {
	file := composeFile(t, "compose")
	file["services"].(map[string]any)["muster-1"].(map[string]any)["imagee"] = "x"
	if schema.Validate(file) == nil {
		t.Error("a field that Compose does not know is accepted")
	}
}
