using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Splitting.Pairs;

/// <summary>The node's services for one run of a .NET function that splits or gathers.</summary>
internal sealed class PairScope : IDisposable
{
    private readonly CancellationTokenSource _ended = new();
    private readonly InvocationRun _run;

    public PairScope(InvocationRun run, IScratchFiles scratch)
    {
        _run = run;
        Scratch = scratch;
        Ended = _ended.Token;
        Part = run.Find<StageTask>()?.Part;
        run.Attach(this);
    }

    /// <summary>Takes the groups that exceed the memory.</summary>
    public IScratchFiles Scratch { get; }

    /// <summary>Cancelled when the function has ended, or was abandoned.</summary>
    public CancellationToken Ended { get; }

    /// <summary>The format of the input. Null for a share.</summary>
    public PartPlace? Part { get; }

    /// <summary>Refuses lines in a run whose earlier tasks have written the same values as JSON.</summary>
    public void ThrowIfOfEarlierRelease()
    {
        if (_run.Find<StageTask>() is { Format: RunFormat.Values })
        {
            throw PairLine.Refuse(
                $"A release before 2.0.0 began this run, and wrote the results of '{_run.Call.Address}' as "
                    + "JSON. Start the run again."
            );
        }
    }

    /// <summary>Returns null if the function has ended.</summary>
    public static PairScope? Find(FunctionContext context) =>
        (context.Host as InvocationHost)?.Run.Find<PairScope>();

    public static PairScope Of(FunctionContext context) =>
        Find(context) ?? throw CallGate.Ended(context.Address);

    public void Dispose()
    {
        _run.Detach<PairScope>();
        _ended.Cancel();
        _ended.Dispose();
    }
}
