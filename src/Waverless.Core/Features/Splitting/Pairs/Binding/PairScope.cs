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

    public static PairScope Of(FunctionContext context) =>
        (context.Host as InvocationHost)?.Run.Find<PairScope>()
        ?? throw CallGate.Ended(context.Address);

    public void Dispose()
    {
        _run.Detach<PairScope>();
        _ended.Cancel();
        _ended.Dispose();
    }
}
