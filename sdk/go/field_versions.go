package orrery

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// fieldVersions has the first version of the nodes that know each option of a handler or its schedule.
var fieldVersions = map[string][]int{
	"priority":           {0, 6, 0},
	"retry":              {0, 6, 0},
	"timeout":            {0, 6, 0},
	"expires":            {0, 6, 0},
	"sla":                {0, 6, 0},
	"delivery":           {0, 6, 0},
	"tags":               {0, 6, 0},
	"retention":          {0, 6, 0},
	"concurrencyKey":     {0, 6, 0},
	"metadata":           {0, 6, 0},
	"maxPostponements":   {0, 8, 0},
	"collect":            {0, 9, 0},
	"collect.requireKey": {0, 10, 0},
	"sla.cancelAfter":    {0, 10, 0},
}

var optionPath = regexp.MustCompile(`^worker\.handlers\[\d+\]\.(?:schedule(?:\[\d+\])?\.)?([\w.]+)$`)

// withUpgradeAdvice explains why a node takes the job options of a handler or its schedule for
// unknown fields. It names the option that needs the newest version.
func withUpgradeAdvice(err error) error {
	refusal, ok := errors.AsType[*RefusedError](err)
	if !ok {
		return err
	}
	var option string
	var needed []int
	for _, field := range refusal.Fields {
		match := optionPath.FindStringSubmatch(field.Path)
		code := refusal.Codes[field]
		isUnknown := code == CodeUnknownField || code == "" && strings.HasPrefix(field.Message, "unknown field")
		if match == nil || !isUnknown {
			continue
		}
		if version := fieldVersions[match[1]]; slices.Compare(version, needed) > 0 {
			option, needed = strings.ToUpper(match[1][:1])+match[1][1:], version
		}
	}
	if needed == nil {
		return err
	}
	option = strings.Replace(option, "Sla.cancelAfter", "SLA.CancelAfter", 1)
	place := "JobType.Defaults and Schedule.Options"
	if strings.HasPrefix(option, "Collect") {
		option, place = strings.Replace(option, ".requireKey", ".RequireKey", 1), "a JobType"
	}
	return fmt.Errorf("%w; in %s, %s needs nodes of %d.%d.%d or later",
		err, place, option, needed[0], needed[1], needed[2])
}

// withVersionAdvice adds the version that is needed to the verdict of a node that doesn't know
// SLA.CancelAfter in the options of a child or of a submission.
func withVersionAdvice(v verdict) verdict {
	message := &v.Message
	if v.Error != nil {
		message = &v.Error.Message
	}
	if strings.Contains(*message, "sla.cancelAfter: unknown field") {
		*message += ". It needs version 0.10.0 on all nodes"
	}
	return v
}
