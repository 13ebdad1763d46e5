using System.Text.Json;
using Waverless.Diagnostics.Runs;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>overview/series</c>: statistics over the last minutes or hours, of all functions or of a
/// selection.
/// </summary>
internal sealed class SeriesView(Node node, TimeProvider time) : INodeView
{
    private const int MinutesMax = RunLimits.LongStepRetentionSeconds / 60;

    private readonly SeriesMerge _merge = new(time);

    public string Name => "overview/series";

    public IViewMerge? Merge => _merge;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (
            !query.TryGetNumber(
                "minutes",
                1,
                MinutesMax,
                SeriesMerge.MinutesDefault,
                out var minutes
            )
        )
        {
            return new(
                ViewResponse.Error(
                    ViewResponse.BadRequest,
                    $"'minutes' is '{query["minutes"]}'; expected 1 to {MinutesMax}."
                )
            );
        }

        var (start, length) = SeriesMerge.Span(minutes, time.GetUtcNow());
        var isLong = length == RunLimits.LongStepSeconds;
        var steps = node.Runs.GetTimeSeries(start, isLong, ListFilters.FunctionsOf(query));
        return new(
            ViewResponse.Of(json =>
            {
                json.WriteStartArray(SeriesMerge.Points);
                foreach (var step in steps)
                {
                    Write(json, step);
                }

                json.WriteEndArray();
            })
        );
    }

    private static void Write(Utf8JsonWriter json, in RunStep step)
    {
        json.WriteStartObject();
        json.WriteNumber("start", step.Start);
        RunsJson.WriteMembers(json, step.Counts);
        if (step.Process.MemoryBytes > 0)
        {
            json.WriteNumber("cpu", Math.Round(step.Process.Cpu, 4));
            json.WriteNumber("memoryBytes", step.Process.MemoryBytes);
            json.WriteNumber("backlog", step.Process.Backlog);
        }

        json.WriteEndObject();
    }
}
