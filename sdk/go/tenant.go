package orrery

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"time"
)

// NoLimit, as a Concurrency or as the Limit of a [Rate], exempts a tenant from the default limit.
const NoLimit = -1

// TenantLimits limit the jobs of one concurrency key over all queues.
type TenantLimits struct {
	Concurrency int   `json:"concurrency"` // how many of its jobs run at once; 0: not set
	Rate        *Rate `json:"rate"`        // how fast they start; nil: not set
}

// Rate allows Limit starts in any period of the length Per.
type Rate struct {
	Limit int
	Per   time.Duration // from a second to a day
	Burst int           // how many may start at once; 0: the node's default
}

// Tenant is a concurrency key as a node shows it.
type Tenant struct {
	Key          string `json:"key"`
	TenantLimits        // those in force; 0 and nil mean no limit
	// LimitsFrom says where each was set: "tenant", "default", "configuration", or "" for nowhere.
	LimitsFrom struct {
		Concurrency string `json:"concurrency"`
		Rate        string `json:"rate"`
	} `json:"limitsFrom"`
	// Wider are the limits over all queues or a wider namespace, which apply as well.
	Wider []struct {
		Namespace string `json:"namespace"`
		TenantLimits
	} `json:"wider"`
	InUse struct {
		Running int `json:"running"`
	} `json:"inUse"`
}

// TenantOptions may be nil.
type TenantOptions struct {
	Namespace string // only the queue of this name and those that begin with it and a dot
}

// GetTenant returns the limits of a concurrency key, and how many of its jobs are running.
func (c *Client) GetTenant(ctx context.Context, key string, options *TenantOptions) (*Tenant, error) {
	return c.askOfTenant(ctx, http.MethodGet, key, nil, options)
}

// PutTenant replaces a tenant's own limits, also for its waiting jobs. It gets the default for each
// limit that isn't set.
func (c *Client) PutTenant(ctx context.Context, key string, limits TenantLimits, options *TenantOptions) (*Tenant, error) {
	body := object{"concurrency": nil, "rate": limits.Rate}
	set(body, "concurrency", limits.Concurrency)
	if limits.Concurrency == NoLimit {
		body["concurrency"] = "none"
	}
	if limits.Rate != nil && limits.Rate.Limit == NoLimit {
		body["rate"] = "none"
	}
	return c.askOfTenant(ctx, http.MethodPut, key, body, options)
}

// DeleteTenant removes a tenant's own limits, so that it has the default ones. Its jobs stay.
func (c *Client) DeleteTenant(ctx context.Context, key string, options *TenantOptions) (*Tenant, error) {
	return c.askOfTenant(ctx, http.MethodDelete, key, nil, options)
}

func (c *Client) askOfTenant(ctx context.Context, method, key string, body any, options *TenantOptions) (*Tenant, error) {
	path, err := pathOf("tenant", key)
	if err != nil {
		return nil, err
	}
	if options != nil && options.Namespace != "" {
		path += "?namespace=" + url.QueryEscape(options.Namespace)
	}
	var tenant Tenant
	if err := c.Do(ctx, method, path, body, &tenant); err != nil {
		return nil, err
	}
	return &tenant, nil
}

// MarshalJSON writes the rate as the API takes it.
func (r Rate) MarshalJSON() ([]byte, error) {
	fields := object{"limit": r.Limit, "per": millis(r.Per)}
	set(fields, "burst", r.Burst)
	return encode(fields)
}

var namedPeriods = map[string]time.Duration{"second": time.Second, "minute": time.Minute, "hour": time.Hour, "day": 24 * time.Hour}

// UnmarshalJSON reads a rate of the API, whose period is a name or milliseconds.
func (r *Rate) UnmarshalJSON(text []byte) error {
	var shown struct {
		Limit, Burst int
		Per          any
	}
	if err := json.Unmarshal(text, &shown); err != nil {
		return err
	}
	*r = Rate{Limit: shown.Limit, Burst: shown.Burst}
	switch per := shown.Per.(type) {
	case string:
		r.Per = namedPeriods[per]
	case float64:
		r.Per = time.Duration(per) * time.Millisecond
	}
	return nil
}
