// Package machinery is the part of a validator that needs only the module pkg/machinery of Talos, without its secrets.
//
// One process answers a batch: a JSON array of requests on standard input, a JSON array of answers in the same order on
// standard output. Requests hold secrets. So nothing is written to a file, and nothing at all to standard error: what went
// wrong is an answer's "failure" (the validator could not do its work) or "error" (the input is invalid).
package machinery

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
)

type failure struct {
	Failure string `json:"failure"`
}

// Operation answers one request.
type Operation func(request []byte) (answer any, err error)

// Operations are the operations of a validator, by the "op" of their requests.
type Operations map[string]Operation

// Answering reads a request strictly: a misspelt field would otherwise be a check that never ran.
func Answering[Request, Answer any](answer func(Request) (Answer, error)) Operation {
	return func(raw []byte) (any, error) {
		var request struct {
			Op string `json:"op"`
		}

		if err := json.Unmarshal(raw, &request); err != nil {
			return nil, err
		}

		var fields map[string]json.RawMessage

		if err := json.Unmarshal(raw, &fields); err != nil {
			return nil, err
		}

		delete(fields, "op")

		rest, err := json.Marshal(fields)
		if err != nil {
			return nil, err
		}

		var typed Request

		decoder := json.NewDecoder(bytes.NewReader(rest))
		decoder.DisallowUnknownFields()

		if err := decoder.Decode(&typed); err != nil {
			return nil, err
		}

		return answer(typed)
	}
}

// Main answers the batch on standard input. It fails only where there is no array of requests to answer.
func Main(operations Operations) {
	input, err := io.ReadAll(os.Stdin)
	if err != nil {
		os.Exit(1)
	}

	var requests []json.RawMessage

	if err := json.Unmarshal(input, &requests); err != nil {
		os.Exit(2)
	}

	if err := json.NewEncoder(os.Stdout).Encode(operations.answerAll(requests)); err != nil {
		os.Exit(1)
	}
}

func (operations Operations) answerAll(requests []json.RawMessage) []any {
	answers := make([]any, len(requests))
	next := make(chan int)

	var workers sync.WaitGroup

	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for index := range next {
				answers[index] = operations.answer(requests[index])
			}
		})
	}

	for index := range requests {
		next <- index
	}

	close(next)
	workers.Wait()

	return answers
}

// answer never panics: the runtime would print the panic, with what it was about, to standard error.
func (operations Operations) answer(raw json.RawMessage) (result any) {
	defer func() {
		if panicked := recover(); panicked != nil {
			result = failure{fmt.Sprintf("panic: %v", panicked)}
		}
	}()

	var request struct {
		Op string `json:"op"`
	}

	if err := json.Unmarshal(raw, &request); err != nil {
		return failure{"not a request: " + err.Error()}
	}

	run, known := operations[request.Op]
	if !known {
		return failure{fmt.Sprintf("no operation %q", request.Op)}
	}

	answer, err := run(raw)
	if err != nil {
		return failure{err.Error()}
	}

	return answer
}

// ErrorText returns the error's text, or nil if there is no error.
func ErrorText(err error) *string {
	if err == nil {
		return nil
	}

	text := err.Error()

	return &text
}
