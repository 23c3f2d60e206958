package orrery

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// compat is the earliest version in ORRERY_COMPAT, such as "0.4", which brings back the results of that release. Its
// cases are listed in docs/reference/compatibility.md. New behaviour gets an option instead.
type compat string

// compatVersion also takes 0.6, 0.7 and those after 0.8, which change nothing in Go.
var compatVersion = regexp.MustCompile(`^v?(0\.(?:[3-9]|10))(?:\.\d+)?$`)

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
				"or to a list such as 0.5,0.6, or remove it%s", value, numberHint(value))
		}
		versions = append(versions, compat(found[1]))
	}
	return slices.MinFunc(versions, func(a, b compat) int { return a.minor() - b.minor() }), nil
}

// asksFor tells whether ORRERY_COMPAT names this version itself. Earlier values don't include those after 0.5, because
// programs have run on later releases with them.
func asksFor(version compat) bool {
	for part := range strings.SplitSeq(os.Getenv("ORRERY_COMPAT"), ",") {
		if found := compatVersion.FindStringSubmatch(strings.TrimSpace(part)); found != nil && compat(found[1]) == version {
			return true
		}
	}
	return false
}

// numberHint ends the refusal of the version 0.1, which is what YAML and JSON make of 0.10 without quotes.
func numberHint(version string) string {
	if version != "0.1" {
		return ""
	}
	return `. If you wrote 0.10, put it in quotes ("0.10"): as a number, it is 0.1`
}

// minor orders versions. As text, 0.10 would come before 0.9.
func (c compat) minor() int {
	minor, _ := strconv.Atoi(strings.TrimPrefix(string(c), "0.")) // compatVersion has matched it.
	return minor
}

// behavesAs tells whether the setting is this version or an earlier one.
func (c compat) behavesAs(version compat) bool { return c != "" && c.minor() <= version.minor() }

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
