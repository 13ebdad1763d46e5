namespace Waverless.Serialization;

/// <summary>Handles values whose JSON would be read as another value.</summary>
/// <param name="report">Receives each loss.</param>
internal sealed class LossPolicy(Action<Loss> report)
{
    /// <summary>Throws <see cref="NotSupportedException"/>.</summary>
    public static LossPolicy RefuseAll { get; } =
        new(static loss => throw new NotSupportedException(loss.Message));

    /// <summary>Refuses all losses, and get-only members that can be outdated.</summary>
    public static LossPolicy RefuseStale { get; } =
        new(static loss => throw new NotSupportedException(loss.Message)) { IncludesStale = true };

    /// <summary>Refuses the losses that 1.1.0 refused, for scripts and its workflows.</summary>
    public static LossPolicy Refuse { get; } =
        new(static loss => RefuseAll.Report(loss.WasAccepted ? null : loss));

    /// <summary>Writes values without checking them.</summary>
    public static LossPolicy Ignore { get; } = new(static _ => { });

    /// <summary>Whether values must be checked.</summary>
    public bool IsWatched => this != Ignore;

    /// <summary>Whether the policy receives the losses with <see cref="Loss.IsStale"/>.</summary>
    public bool IncludesStale { get; init; }

    /// <summary>Whether omissions throw too.</summary>
    public bool IsStrict => this == Refuse || this == RefuseAll || this == RefuseStale;

    /// <summary>Reports a loss. Null has no effect.</summary>
    public void Report(Loss? loss)
    {
        if (loss is not null && (IncludesStale || !loss.IsStale))
        {
            report(loss);
        }
    }
}

/// <summary>A difference between a value and the copy that is read from its JSON.</summary>
/// <param name="Message">Description and suggested fix.</param>
/// <param name="IsCorruption">False for an omission that a program can intend, such as a dirty flag.</param>
internal sealed record Loss(string Message, bool IsCorruption = false)
{
    /// <summary>Whether 1.1.0 did not detect this kind of loss.</summary>
    public bool WasAccepted { get; init; }

    /// <summary>Whether the JSON keeps a get-only member that can be outdated.</summary>
    public bool IsStale { get; init; }

    /// <summary>Returns the first corruption, or else the first loss. Null if there is none.</summary>
    public static Loss? Worst(params IEnumerable<Loss?> losses) =>
        losses
            .OfType<Loss>()
            .MaxBy(loss =>
                loss.IsCorruption ? 2
                : loss.IsStale ? -1
                : loss.WasAccepted ? 0
                : 1
            );
}
