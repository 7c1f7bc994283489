package main

import (
	"context"
	"reflect"

	"github.com/pulumi/pulumi/pkg/v3/resource/plugin"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
)

// remembering gives the pack's former answer for a resource that is as it was: policies of resources see nothing else, and states of one environment
// share most of theirs. What the stack is asked is asked each time.
type remembering struct {
	plugin.Analyzer

	analyzed answers[plugin.AnalyzeResponse]
	remedied answers[plugin.RemediateResponse]
}

// answers has the last one for each URN.
type answers[Response any] map[resource.URN]struct {
	asked    plugin.AnalyzerResource
	response Response
}

func remember(analyzer plugin.Analyzer) plugin.Analyzer {
	return &remembering{
		Analyzer: analyzer,
		analyzed: answers[plugin.AnalyzeResponse]{},
		remedied: answers[plugin.RemediateResponse]{},
	}
}

func (pack *remembering) Analyze(ctx context.Context, asked plugin.AnalyzerResource) (plugin.AnalyzeResponse, error) {
	return pack.analyzed.of(ctx, asked, pack.Analyzer.Analyze)
}

func (pack *remembering) Remediate(ctx context.Context, asked plugin.AnalyzerResource) (plugin.RemediateResponse, error) {
	return pack.remedied.of(ctx, asked, pack.Analyzer.Remediate)
}

func (known answers[Response]) of(
	ctx context.Context,
	asked plugin.AnalyzerResource,
	ask func(context.Context, plugin.AnalyzerResource) (Response, error),
) (Response, error) {
	if before, found := known[asked.URN]; found && reflect.DeepEqual(before.asked, asked) {
		return before.response, nil
	}

	response, err := ask(ctx, asked)
	if err == nil {
		known[asked.URN] = struct {
			asked    plugin.AnalyzerResource
			response Response
		}{asked, response}
	}

	return response, err
}
