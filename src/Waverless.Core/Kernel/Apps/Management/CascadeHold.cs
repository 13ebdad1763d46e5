namespace Waverless.Apps;

/// <summary>Delays the work of one version of an app while a deployment drains it. Thread-safe.</summary>
/// <remarks>
/// Work takes its reference to the version before it reads the hold, so the drain either counts the work or
/// delays it. Delayed work releases the reference, and looks up the version again after its wait.
/// </remarks>
internal sealed class CascadeHold
{
    /// <summary>Maximum value of <c>drain</c> in a manifest.</summary>
    public static readonly TimeSpan TimeoutMax = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Number of checks of all partitions that prove a frozen app empty. After the first nothing runs,
    /// after the second no outbox delivers, and the third therefore finds every event.
    /// </summary>
    public const int Sweeps = 3;

    /// <summary>Delays between the checks of a drain.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);

    private readonly LayoutGate _roots;
    private readonly LayoutGate _admitted;
    private readonly string _reason;
    private volatile bool _isReplaced;

    public CascadeHold(string app, TimeProvider time)
    {
        _reason = $"App '{app}' finishes its running work before a deployment.";
        _admitted = new() { Time = time };
        _roots = new() { Time = time };
        _roots.Close(_reason);
    }

    /// <summary>Whether no function may start, not even for a running cascade.</summary>
    public bool IsFrozen => !_admitted.IsOpen;

    /// <summary>Returns the error of a deployment whose drain has timed out.</summary>
    public static AppRejectedException NotDrained(string app, TimeSpan timeout, string? work) =>
        new(
            app,
            AppRejectionCode.Overloaded,
            [
                FormattableString.Invariant(
                    $"The active version did not drain within {timeout.TotalSeconds} s, and continues: "
                )
                    + $"{work ?? "the last check had not ended"}. Deploy again when that work has ended.",
            ]
        );

    /// <summary>Returns the gate at which work must wait. Null if the work may start.</summary>
    /// <param name="isAdmitted">Whether a running call waits for the work.</param>
    public LayoutGate? GateFor(bool isAdmitted)
    {
        if (!isAdmitted)
        {
            return _roots;
        }

        return IsFrozen || _isReplaced ? _admitted : null;
    }

    public void Freeze() => _admitted.Close(_reason);

    public void Thaw() => _admitted.Open();

    /// <summary>Wakes all delayed work. A replaced version never starts work again.</summary>
    public void End(bool isReplaced)
    {
        _isReplaced = isReplaced;
        _admitted.Open();
        _roots.Open();
    }
}
