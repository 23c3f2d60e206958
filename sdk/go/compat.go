package orrery

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

// compat is the earliest version in ORRERY_COMPAT, such as "0.4", which brings back the results of that release. Its
// cases are listed in docs/reference/compatibility.md. New behaviour gets an option instead.
type compat string

// compatVersion also takes those after 0.5, which change nothing in Go.
var compatVersion = regexp.MustCompile(`^v?(0\.[3-9])(?:\.\d+)?$`)

func readCompat() (compat, error) {
	value := strings.TrimSpace(os.Getenv("ORRERY_COMPAT"))
	if value == "" {
		return "", nil
	}
	var versions []compat
	for part := range strings.SplitSeq(value, ",") {
		found := compatVersion.FindStringSubmatch(strings.TrimSpace(part))
		if found == nil {
			return "", fmt.Errorf("orrery: ORRERY_COMPAT is %q: set it to 0.3 or 0.4 or 0.5 or 0.6, "+
				"or to a list such as 0.5,0.6, or remove it", value)
		}
		versions = append(versions, compat(found[1]))
	}
	return slices.Min(versions), nil
}

// behavesAs tells whether the setting is this version or an earlier one.
func (c compat) behavesAs(version compat) bool { return c != "" && c <= version }

// behavesAs leaves strict handlers out of the releases before 0.5.0, which had none.
func (a *attempt) behavesAs(version compat) bool {
	return (version == "0.5" || !a.isStrict) && a.worker.compat.behavesAs(version)
}

// compatHint is the last sentence of a warning, unless the setting would change nothing.
func (a *attempt) compatHint(version compat) string {
	if a.isStrict || a.behavesAs(version) {
		return ""
	}
	return fmt.Sprintf(". For code written for %[1]s.0, set ORRERY_COMPAT=%[1]s", version)
}
