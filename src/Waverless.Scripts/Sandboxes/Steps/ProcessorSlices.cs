namespace Waverless.Scripts.Sandboxes;

/// <summary>Divides processors equally between scripts with long steps. Thread-safe.</summary>
/// <remarks>
/// Each slice of a script belongs to a later round than its previous slice, and the earliest round runs
/// first. Many steps of one script therefore get no more slices than one step of another script.
/// </remarks>
internal sealed class ProcessorSlices(int processors)
{
    /// <summary>Slices that a script gets ahead of others after it has not computed for a while.</summary>
    public const int HeadStart = 10;

    private readonly Lock _lock = new();
    private readonly PriorityQueue<ManualResetEventSlim, long> _waiting = new();
    private int _free = processors;
    private long _round = HeadStart;

    /// <summary>Ends a step's slice, if it has one, and asks for the next.</summary>
    /// <param name="slice">Is set while the step has a slice.</param>
    /// <param name="script">The script of the step.</param>
    public void Request(ManualResetEventSlim slice, StepPace script)
    {
        lock (_lock)
        {
            Withdraw(slice);
            script.Round = Math.Max(script.Round + 1, _round - HeadStart);
            _waiting.Enqueue(slice, script.Round);
            Assign();
        }
    }

    /// <summary>Ends a step's slice or its request.</summary>
    public void Leave(ManualResetEventSlim slice)
    {
        lock (_lock)
        {
            Withdraw(slice);
            Assign();
        }
    }

    private void Withdraw(ManualResetEventSlim slice)
    {
        if (slice.IsSet)
        {
            slice.Reset();
            _free++;
        }
        else
        {
            _waiting.Remove(slice, out _, out _);
        }
    }

    private void Assign()
    {
        for (; _free > 0 && _waiting.TryDequeue(out var next, out var round); _free--)
        {
            _round = Math.Max(_round, round);
            next.Set();
        }
    }
}
