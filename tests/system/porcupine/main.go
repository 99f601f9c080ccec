// This program asks Porcupine whether a history of tests/faults is linearizable. tests/faults/README.md defines the
// format. The program sees only what the clients saw: it reads neither the masters' log nor the field "outcome".
//
//	PROGRAM [-timeout DURATION] HISTORY   prints the verdict and the counts as one JSON object
//	PROGRAM -source                       prints this file, so that a test can recognize an outdated program
//
// The exit status is 0 if the history is linearizable, 1 if it is not, and 2 after a timeout or any other error.
package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

//go:embed main.go
var source string

// A record is one line of a history. Fields that the line lacks are zero.
type record struct {
	Op, Kind, Name, ID string
	Expect             int64
	Began, Ended       float64
	Status             int
	Revision           int64
	Value              string
	Items              map[string]int64
	Values             map[string]string
}

func (r record) key() key        { return key{r.Kind, r.Name} }
func (r record) isWrite() bool   { return r.Op == "create" || r.Op == "update" || r.Op == "delete" }
func (r record) succeeded() bool { return r.Status >= 200 && r.Status < 300 }

// isOpen reports whether the response, if there was any, leaves it open whether the request was executed.
func (r record) isOpen() bool {
	return !r.succeeded() && !slices.Contains([]int{400, 404, 409, 410, 422, 429, 507}, r.Status)
}

// --- The model: objects with compare-and-swap, and one revision for the whole cluster that only grows ---

type key struct{ kind, name string }

// Controllers write the status of these objects, so their revision may grow at any time without a client.
func (k key) hasController() bool { return k.kind != "configmaps" }

type object struct {
	value    string
	revision int64
	isExact  bool // Otherwise, revision is only a lower bound.
}

type state struct {
	objects  map[key]object
	revision int64 // The cluster's revision is at least this.
	isOver   bool  // All responses have arrived.
}

// with returns a state in which the object has this version, or is absent if o is nil.
func (s state) with(k key, o *object) state {
	s.objects = maps.Clone(s.objects)
	if o == nil {
		delete(s.objects, k)
	} else {
		s.objects[k] = *o
		s.revision = max(s.revision, o.revision)
	}
	return s
}

func (s state) mayBeAt(k key, revision int64) bool {
	o, exists := s.objects[k]
	return exists && (revision == o.revision || revision > o.revision && !o.isExact)
}

func (s state) read(k key, revision int64, value string) (bool, state) {
	if !s.mayBeAt(k, revision) || s.objects[k].value != value {
		return false, s
	}
	if s.objects[k].isExact {
		return true, s
	}
	return true, s.with(k, &object{value, revision, !k.hasController()})
}

// A list shows all objects of its kind at one revision, which is the newest.
func (s state) list(r record) (bool, state) {
	for k := range s.objects {
		if _, listed := r.Items[k.name]; k.kind == r.Kind && !listed {
			return false, s
		}
	}
	for name, revision := range r.Items {
		var ok bool
		if ok, s = s.read(key{r.Kind, name}, revision, r.Values[name]); !ok {
			return false, s
		}
	}
	isNewest := r.Revision >= s.revision
	s.revision = r.Revision
	return isNewest, s
}

// write executes a write whose precondition holds. Its revision is 0 if no response has named it.
func (s state) write(r record) (bool, state) {
	k := r.key()
	if _, exists := s.objects[k]; r.Op == "create" && exists || r.Op != "create" && !s.mayBeAt(k, r.Expect) {
		return false, s
	}
	s.revision = max(s.revision, r.Expect) + 1
	switch {
	case r.Op == "delete":
		return true, s.with(k, nil)
	case r.Revision == 0:
		return true, s.with(k, &object{r.ID, s.revision, false})
	default:
		return r.Revision >= s.revision, s.with(k, &object{r.ID, r.Revision, !k.hasController()})
	}
}

// mayRefuse reports whether the state justifies the refusal. Only 404 and 409 say something about the object.
func (s state) mayRefuse(r record) bool {
	o, exists := s.objects[r.key()]
	switch {
	case r.Status == 404:
		return !exists && r.Op != "create" && r.Op != "list"
	case r.Status == 409 && r.Op == "create":
		return exists
	case r.Status == 409:
		return r.isWrite() && !(exists && o.isExact && o.revision == r.Expect)
	}
	return true
}

// A write with an open outcome either takes effect, or is placed after the end, where nothing can see it.
func (s state) step(r record) (bool, state) {
	switch {
	case r.Op == "end" || s.isOver:
		return true, state{isOver: true}
	case !r.succeeded() && !r.isOpen():
		return s.mayRefuse(r), s
	case r.Op == "get":
		return s.read(r.key(), r.Revision, r.Value)
	case r.Op == "list":
		return s.list(r)
	}
	return s.write(r)
}

var model = porcupine.Model{
	Init: func() any { return state{objects: map[key]object{}} },
	Step: func(s, r, _ any) (bool, any) { return s.(state).step(*r.(*record)) },
	Equal: func(first, second any) bool {
		a, b := first.(state), second.(state)
		return a.revision == b.revision && a.isOver == b.isOver && maps.Equal(a.objects, b.objects)
	},
}

// --- From records to Porcupine's operations ---

type report struct {
	Verdict     porcupine.CheckResult `json:"verdict"`
	Records     int                   `json:"records"`
	FailedReads int                   `json:"failed_reads"`   // They have no result, and are left out.
	Unseen      int                   `json:"unseen_writes"`  // They count as never executed, and are left out.
	Open        int                   `json:"open_writes"`    // They may take effect at any time after their call.
	Overtaken   int                   `json:"later_versions"` // The response to a write shows a later write.
}

type version struct {
	key
	revision int64
}

type survey struct {
	written  map[key]bool        // The objects that the clients wrote to.
	seen     map[string]bool     // The values that any response shows.
	replaced map[version]bool    // The versions that a successful write expected.
	deleted  map[version]float64 // The first call to delete each version that has an open outcome.
}

func surveyOf(history []record) survey {
	s := survey{map[key]bool{}, map[string]bool{}, map[version]bool{}, map[version]float64{}}
	for _, r := range history {
		v := version{r.key(), r.Expect}
		s.written[r.key()] = s.written[r.key()] || r.isWrite()
		s.replaced[v] = s.replaced[v] || r.succeeded()
		if first, has := s.deleted[v]; r.Op == "delete" && r.isOpen() && (!has || r.Began < first) {
			s.deleted[v] = r.Began
		}
		s.seen[r.Value] = true
		for _, value := range r.Values {
			s.seen[value] = true
		}
	}
	return s
}

// needs reports whether the responses may need this write with an open outcome to be explained. Leaving a write out
// only takes a choice away from Porcupine, so a mistake here cannot make a wrong history pass.
func (s survey) needs(r record) bool {
	if v := (version{r.key(), r.Expect}); r.Op == "delete" {
		return !s.replaced[v] && s.deleted[v] == r.Began
	}
	return s.seen[r.ID]
}

func operations(history []record, counts *report) (all []porcupine.Operation) {
	s := surveyOf(history)
	var end int64
	add := func(r record) {
		o := porcupine.Operation{Input: &r, Call: int64(r.Began * 1e9), Return: int64(r.Ended * 1e9)}
		end = max(end, o.Return+1)
		if r.isOpen() {
			o.Return = math.MaxInt64
			counts.Open++
		}
		all = append(all, o)
	}
	for _, r := range history {
		// A list also shows objects that the load did not make, such as kube-root-ca.crt.
		maps.DeleteFunc(r.Items, func(name string, _ int64) bool { return !s.written[key{r.Kind, name}] })
		switch {
		case r.isOpen() && !r.isWrite():
			counts.FailedReads++
		case r.isOpen() && !s.needs(r):
			counts.Unseen++
		case r.succeeded() && r.ID != "" && r.Value != r.ID:
			// A master that has lost its leader repeats a write, and responds with the object's current version.
			counts.Overtaken++
			write, read := r, r
			write.Revision, read.Op = 0, "get"
			add(write)
			add(read)
		default:
			add(r)
		}
	}
	return append(all, porcupine.Operation{Input: &record{Op: "end"}, Call: end, Return: end})
}

func load(path string) (history []record, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for i, line := range bytes.Split(bytes.TrimSpace(text), []byte("\n")) {
		var r record
		if err := json.Unmarshal(line, &r); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, i+1, err)
		}
		isKnown := r.isWrite() || r.Op == "get" || r.Op == "list"
		if !isKnown || r.Began <= 0 || r.Ended < r.Began || r.succeeded() && r.Op != "delete" && r.Revision <= 0 {
			return nil, fmt.Errorf("%s:%d: the operation, its times or its revision is missing or wrong", path, i+1)
		}
		history = append(history, r)
	}
	return history, nil
}

func main() {
	timeout := flag.Duration("timeout", time.Minute, "how long Porcupine may search")
	showsSource := flag.Bool("source", false, "print the source of this program")
	flag.Parse()
	if *showsSource {
		fmt.Print(source)
		return
	}
	if flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "give one file with a history, from tests/faults/run --export")
		os.Exit(2)
	}
	history, err := load(flag.Arg(0))
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	result := report{Records: len(history)}
	all := operations(history, &result)
	result.Verdict = porcupine.CheckOperationsTimeout(model, all, *timeout)
	if json.NewEncoder(os.Stdout).Encode(result) != nil || result.Verdict == porcupine.Unknown {
		os.Exit(2)
	}
	if result.Verdict != porcupine.Ok {
		os.Exit(1)
	}
}
