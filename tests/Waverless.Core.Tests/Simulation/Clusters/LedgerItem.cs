using Waverless.Invocations;

namespace Waverless.Simulation.Clusters;

/// <summary>An item that a client has requested, and the results of the requests.</summary>
internal sealed class LedgerItem(int account, int number)
{
    public int Account => account;

    public int Number => number;

    public LedgerOutcome Outcome { get; private set; } = LedgerOutcome.Refused;

    public string Told { get; private set; } = "";

    /// <summary>Records a result. Null if there was none.</summary>
    public void Take(InvocationResult? response)
    {
        Told += response is { } told ? $" {told.Status} ({told.Error})" : " nothing";
        var now = response?.Status switch
        {
            InvocationStatus.Completed => LedgerOutcome.Added,
            InvocationStatus.Unavailable
            or InvocationStatus.Overloaded
            or InvocationStatus.QueueFull => LedgerOutcome.Refused,
            _ => LedgerOutcome.Unknown,
        };

        // A rejected retry does not change an earlier unknown result.
        if (now != LedgerOutcome.Refused || Outcome != LedgerOutcome.Unknown)
        {
            Outcome = now;
        }
    }

    public override string ToString() => $"item {number} of account {account}:{Told}";
}
