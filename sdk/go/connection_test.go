package orrery

import "testing"

func TestWorkersWithOneListBeginAtAllOfItsAddresses(t *testing.T) {
	firsts := map[string]bool{}
	for range 200 {
		conn, err := newConnection(&Client{}, []string{"http://a", "http://b", "http://c"}, object{})
		if err != nil {
			t.Fatal(err)
		}
		firsts[conn.clients[conn.turn.Load()].url.Host] = true
	}
	if len(firsts) != 3 {
		t.Errorf("they began at %v", firsts)
	}
}
