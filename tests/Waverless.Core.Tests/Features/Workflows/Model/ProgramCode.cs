using System.Runtime.ExceptionServices;
using static Waverless.Workflows.StatementKind;

namespace Waverless.Workflows;

/// <summary>The operations of a workflow, which the engine and the model both implement.</summary>
internal interface IProgramFlow
{
    /// <summary>Requests a step, call, child or wait.</summary>
    Task Request(Statement statement, string id);

    /// <summary>Requests a write or a detached start.</summary>
    void Send(Statement statement, string id);

    Task<int> Race(Func<IProgramFlow, Task<int>>[] branches, bool returnsResult);

    Task<int> Cleanup(Func<IProgramFlow, Task<int>> code);

    void OnFailure(Func<IProgramFlow, Task<int>> code);
}

/// <summary>Runs statements as plain C#, and reports each result and exception that they receive.</summary>
/// <param name="run">Name of the run.</param>
/// <param name="fixedBugs">Ids of the bugs that no longer throw.</param>
/// <param name="observe">Receives numbered observations, which each replay must repeat.</param>
internal sealed class ProgramCode(string run, HashSet<string> fixedBugs, Action<string> observe)
{
    private readonly Dictionary<int, int> _visits = [];
    private int _observations;

    /// <summary>Ids of the bugs that have thrown.</summary>
    public List<string> Bugs { get; } = [];

    public Action<Situation>? Cover { get; init; }

    /// <summary>Runs a block. Each statement receives the latest result, on which it can branch.</summary>
    public async Task<int> RunAsync(
        IProgramFlow flow,
        Statement[] block,
        int last = 0,
        Exception? caught = null
    )
    {
        foreach (var statement in block)
        {
            var id = NextId(statement);
            try
            {
                var task = Begin(flow, statement, id, last, caught);
                await task;
                last = task switch
                {
                    Task<int> result => await result,
                    Task<int?> wait => await wait ?? 0,
                    _ => 0,
                };
                observe($"{id} returns {last} (#{++_observations})");
            }
            catch (Exception failure) when (Observe(id, failure)) { }
        }

        return last;
    }

    private bool Observe(string id, Exception failure)
    {
        var type = failure is OperationCanceledException ? "cancellation" : failure.GetType().Name;
        observe($"{id} throws {type} (#{++_observations})");
        return false;
    }

    private string NextId(Statement statement)
    {
        var visit = _visits[statement.Number] = _visits.GetValueOrDefault(statement.Number) + 1;
        return $"{run}.{statement.Kind}{statement.Number}-{visit}";
    }

    private Task Begin(
        IProgramFlow flow,
        Statement statement,
        string id,
        int last,
        Exception? caught
    )
    {
        var blocks = Array.ConvertAll<Statement[], Func<IProgramFlow, Task<int>>>(
            statement.Blocks,
            block => inner => RunAsync(inner, block, last, caught)
        );
        switch (statement.Kind)
        {
            case Step or InterruptibleStep or Call or Child or Sleep or Wait:
                return flow.Request(statement, id);
            case If:
                return blocks[last % 2](flow);
            case Loop:
                return RunAsync(
                    flow,
                    [
                        .. Enumerable
                            .Repeat(statement.Blocks[0], 2 + (last % 2))
                            .SelectMany(one => one),
                    ],
                    last
                );
            case EndlessRetry:
                return RetryAsync(flow, statement.Blocks[0][0], id);
            case WhenAll:
                return WhenAllAsync([.. blocks.Select(block => block(flow))]);
            case WhenAny:
                return Task.WhenAny(blocks.Select(block => block(flow)));
            case Race or RaceForResult:
                return flow.Race(blocks, statement.Kind == RaceForResult);
            case CatchAll or CatchCancellation or CatchFailure:
                return CatchAsync(flow, statement, last);
            case Finally:
                return FinallyAsync(flow, statement, last);
            case Cleanup:
                return flow.Cleanup(blocks[0]);
            case Write or StartDetached:
                flow.Send(statement, id);
                break;
            case Unawaited:
                _ = blocks[0](flow);
                break;
            case OnFailure:
                flow.OnFailure(blocks[0]);
                break;
            case Rethrow:
                CoverHandler(caught, Situation.RethrownCancellation);
                ExceptionDispatchInfo.Throw(caught!);
                break;
            case Fail:
                CoverHandler(caught, Situation.WrappedCancellation);
                throw new InvalidDataException(id, caught);
            case Bug when !fixedBugs.Contains(id):
                Bugs.Add(id);
                throw new FormatException(id, caught);
        }

        return Task.FromResult(last);
    }

    private static async Task<int> WhenAllAsync(Task<int>[] branches) =>
        (await Task.WhenAll(branches)).Sum();

    private static async Task RetryAsync(IProgramFlow flow, Statement step, string id)
    {
        var rounds = 0;
        Task attempt;
        do
        {
            attempt = flow.Request(step, $"{id}-{++rounds}");
            await attempt.ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
                    | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
        } while (!attempt.IsCompletedSuccessfully);
    }

    private async Task<int> CatchAsync(IProgramFlow flow, Statement statement, int last)
    {
        try
        {
            return await RunAsync(flow, statement.Blocks[0], last);
        }
        catch (Exception failure)
            when ((statement.Kind, failure)
                    is
                        (CatchAll, _)
                        or
                        (CatchCancellation, OperationCanceledException)
                        or
                        (CatchFailure, StepFailedException)
            )
        {
            var result = await RunAsync(flow, statement.Blocks[1][..^1], last, failure);
            CoverHandler(result == last ? null : failure, Situation.HandlerBranchesOnNewResult);
            await RunAsync(flow, statement.Blocks[1][^1..], result, failure);
            CoverHandler(failure, Situation.SwallowedCancellation);
            return result;
        }
    }

    private async Task<int> FinallyAsync(IProgramFlow flow, Statement statement, int last)
    {
        try
        {
            return await RunAsync(flow, statement.Blocks[0], last);
        }
        finally
        {
            await RunAsync(flow, statement.Blocks[1], last);
        }
    }

    private void CoverHandler(Exception? caught, Situation situation)
    {
        if (caught is OperationCanceledException)
        {
            Cover?.Invoke(situation);
        }
    }
}
