using Waverless.History;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>A run inside the turn of a workflow, whose commit also records the step's result.</summary>
internal sealed class StepTransaction : IStepTransaction
{
    private readonly InvocationHost _host;
    private bool _wasConflicted;

    public StepTransaction(
        InvocationRun turn,
        InvocationHosts node,
        NestedStrand strand,
        CancellationToken ct
    )
    {
        var call = new FunctionCall(turn.Call, null, null, ct);
        var run = new InvocationRun(turn.Node, turn.Function, call, turn.Activity, turn)
        {
            IdleTime = turn.Time.GetElapsedTime(turn.Call.StartTimestamp),
        };
        _host = new(run, node, isCold: false);
        Run.Attach(strand);
        StoreUse.Add(turn.Call.Address.App);
    }

    public IInvocationHost Host => _host;

    public InvocationRun Run => _host.Run;

    public bool HasWrites => Run.Transaction is { HasWrites: true };

    public bool IsConflicted => _wasConflicted || Run.Transaction is { IsConflicted: true };

    public void MarkConflicted() => _wasConflicted = true;

    public ValueTask<bool> FindConflictAsync() => Run.Transaction?.FindConflictAsync() ?? default;

    /// <summary>Returns the writes, with conditions for the reads.</summary>
    public ValueTask<Commit> CompleteAsync(bool hasSql)
    {
        Run.ThrowIfLockLost();
        return Run.EnsureTransaction().CompleteAsync(hasSql);
    }

    /// <summary>Adds the step's messages and locks to the origin of the turn's batch.</summary>
    public CommitOrigin AddTo(in CommitOrigin origin, KvBatch batch)
    {
        var writes = Run.EnsureTransaction().Writes;
        return origin with
        {
            Messages = [.. writes.Messages, .. batch.Messages],
            NamedKeys = batch.AddNamedKeys(writes.NamedKeys, null),
            KeyBaggage = writes.KeyBaggage,
            Guard = Run.Origin().Guard,
        };
    }

    public void Dispose()
    {
        if (Run.Holds is { } holds)
        {
            Run.Contention.RecordUses(Run, holds, HasWrites);
        }

        _wasConflicted = IsConflicted;
        Run.ReleaseLocks();
        _host.Close();
    }
}
