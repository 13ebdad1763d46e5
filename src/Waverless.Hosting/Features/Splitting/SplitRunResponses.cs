using System.Text.Json;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Splitting;

namespace Waverless.Hosting.Views;

/// <summary>Lists, shows and cancels the runs of one function for the management API.</summary>
internal sealed class SplitRunResponses(NodeSplitRuns runs, string function)
{
    /// <summary>Number of runs that one request compares with its filter.</summary>
    /// <remarks>The page then ends, and has <c>next</c>.</remarks>
    public const int ExaminedMax = 10_000;

    private const string Expected =
        "state (one or more of receiving, running, ending, succeeded, failed and cancelled, separated by "
        + "commas), after (a value of 'next'), limit (1 to 1000)";

    /// <summary>Returns a page of the runs that match the query, in the order of their names.</summary>
    public async ValueTask<ViewResponse> ListAsync(ViewQuery query, CancellationToken ct)
    {
        if (!ListFilters.TryRead<Filter>(query, With, Expected, out var wanted, out var problem))
        {
            return ViewResponse.Error(ViewResponse.BadRequest, problem);
        }

        var all = runs.ListAsync(function, wanted.After, ct);
        return ApiJson.ResponseOf(await TakePageAsync(all, wanted.States, wanted.Limit));
    }

    /// <summary>Returns the first runs in the given states, or in any state if there are none.</summary>
    public static async Task<SplitRunList> TakePageAsync(
        IAsyncEnumerable<SplitRun> all,
        SplitRunState[] states,
        int limit
    )
    {
        var page = new List<SplitRunInfo>();
        var examined = 0;
        string? last = null;
        await foreach (var run in all)
        {
            var isWanted = states is [] || states.Contains(run.State);
            if (examined == ExaminedMax || (isWanted && page.Count == limit))
            {
                return new([.. page], last);
            }

            if (isWanted)
            {
                page.Add(Describe(run));
            }

            examined++;
            last = run.Tenant is null ? run.Name : $"{run.Tenant}/{run.Name}";
        }

        return new([.. page], null);
    }

    public async ValueTask<ViewResponse> FindAsync(string name, CancellationToken ct) =>
        await runs.GetAsync(function, name, ct) is { } run
            ? ApiJson.ResponseOf(
                Describe(run) with
                {
                    Outputs = run.Outputs.Count > 0 ? [.. run.Outputs] : null,
                }
            )
            : Missing(name);

    public async ValueTask<ViewResponse> CancelAsync(string name, CancellationToken ct)
    {
        var isCancelled = await runs.CancelAsync(function, name, ct);
        return isCancelled || await runs.GetAsync(function, name, ct) is not null
            ? ApiJson.ResponseOf(new CancelResult(isCancelled))
            : Missing(name);
    }

    private static SplitRunInfo Describe(SplitRun run) =>
        new(
            run.Name,
            NameOf(run.State),
            [.. run.Stages.Select(one => new SplitStageInfo(one.Function, one.Done, one.Total))],
            run.InputBytes,
            run.StartedAt,
            run.EndedAt,
            run.Error,
            run.FailedFunction,
            run.FailedPart
        )
        {
            Tenant = run.Tenant,
            Version = run.Version,
            ResultBytes = run.State == SplitRunState.Succeeded ? run.ResultBytes : null,
            Failures = run.Failures.Count > 0 ? [.. run.Failures.Select(Describe)] : null,
        };

    private static SplitFailureInfo Describe(SplitFailure failure) =>
        new(
            failure.Function,
            failure.Part,
            failure.Attempts,
            failure.Error,
            failure.Source,
            failure.Offset
        );

    private static string NameOf(SplitRunState state) =>
        JsonNamingPolicy.CamelCase.ConvertName(state.ToString());

    private static Filter? With(Filter filter, string name, string value) =>
        name switch
        {
            "state" when StatesOf(value) is { } states => filter with { States = states },
            "after" when SplitKeys.IsName(value.Split('/')[^1]) => filter with { After = value },
            "limit" when ListFilters.LimitOf(value, ViewPage.LimitMax) is { } limit => filter with
            {
                Limit = limit,
            },
            _ => null,
        };

    private static SplitRunState[]? StatesOf(string names)
    {
        var states = Array.ConvertAll(
            names.Split(','),
            name => ListFilters.StateOf<SplitRunState>(name, NameOf)
        );
        return Array.TrueForAll(states, state => state.HasValue)
            ? [.. states.OfType<SplitRunState>()]
            : null;
    }

    private ViewResponse Missing(string name) =>
        ViewResponse.Error(
            ViewResponse.NotFound,
            $"'{function}' has no run '{name}', or the run is no longer kept."
        );

    private sealed record Filter
    {
        public SplitRunState[] States { get; init; } = [];

        public string? After { get; init; }

        public int Limit { get; init; } = ViewPage.LimitDefault;
    }
}
