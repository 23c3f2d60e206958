package orrery

import "testing"

func TestWorkersWithOneListBeginAtAllOfItsAddresses(t *testing.T) {
	firsts := map[string]bool{}
	for range 200 {
		l, err := newLink(&Client{}, []string{"http://a", "http://b", "http://c"}, object{})
		if err != nil {
			t.Fatal(err)
		}
		firsts[l.clients[l.current].url.Host] = true
	}
	if len(firsts) != 3 {
		t.Errorf("they began at %v", firsts)
	}
}
