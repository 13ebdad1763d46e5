namespace Waverless.Compatibility;

/// <summary>Handles values whose JSON would be read as another value.</summary>
/// <param name="isWatched">Returns whether a report would have an effect.</param>
/// <param name="report">Receives the description of a loss.</param>
internal sealed class LossPolicy(Func<bool> isWatched, Action<string> report)
{
    /// <summary>Throws <see cref="NotSupportedException"/>.</summary>
    public static LossPolicy Refuse { get; } =
        new(static () => true, static loss => throw new NotSupportedException(loss));

    /// <summary>Writes values without checking them.</summary>
    public static LossPolicy Ignore { get; } = new(static () => false, static _ => { });

    /// <summary>Whether values must be checked.</summary>
    public bool IsWatched => isWatched();

    /// <summary>Returns the policy of a service. Implementations by users have none.</summary>
    public static LossPolicy Of(object? service) => (service as IHasLossPolicy)?.Losses ?? Ignore;

    /// <summary>Reports a loss. Null has no effect.</summary>
    public void Report(string? loss)
    {
        if (loss is not null)
        {
            report(loss);
        }
    }
}

/// <summary>A service whose extension methods write JSON.</summary>
internal interface IHasLossPolicy
{
    LossPolicy Losses { get; }
}
