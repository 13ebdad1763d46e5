namespace Waverless.Scripts.Sandboxes;

/// <summary>Divides processors equally between scripts with long steps. Thread-safe.</summary>
/// <remarks>
/// Each turn of a script belongs to a later round than its previous turn, and the earliest round runs
/// first. Many steps of one script therefore get no more turns than one step of another script.
/// </remarks>
internal sealed class ProcessorTurns(int processors)
{
    /// <summary>Turns that a script gets ahead of the others after it has not computed for a while.</summary>
    public const int HeadStart = 10;

    private readonly Lock _lock = new();
    private readonly PriorityQueue<ManualResetEventSlim, long> _waiting = new();
    private int _free = processors;
    private long _round = HeadStart;

    /// <summary>Ends a step's turn, if it has one, and asks for the next.</summary>
    /// <param name="turn">Is set while the step has a turn.</param>
    /// <param name="script">The script of the step.</param>
    public void Request(ManualResetEventSlim turn, StepPace script)
    {
        lock (_lock)
        {
            Withdraw(turn);
            script.Round = Math.Max(script.Round + 1, _round - HeadStart);
            _waiting.Enqueue(turn, script.Round);
            Assign();
        }
    }

    /// <summary>Ends a step's turn or its request.</summary>
    public void Leave(ManualResetEventSlim turn)
    {
        lock (_lock)
        {
            Withdraw(turn);
            Assign();
        }
    }

    private void Withdraw(ManualResetEventSlim turn)
    {
        if (turn.IsSet)
        {
            turn.Reset();
            _free++;
        }
        else
        {
            _waiting.Remove(turn, out _, out _);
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
