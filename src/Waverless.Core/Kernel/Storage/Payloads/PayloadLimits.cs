using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Decides how large the payload of a message can be. Thread-safe.</summary>
/// <param name="limits">Limits of the store.</param>
/// <param name="findObstacle">Returns the value of <see cref="Obstacle"/>.</param>
internal sealed class PayloadLimits(KvLimits limits, Func<string?> findObstacle) : IPlugin
{
    /// <summary>
    /// Maximum size of an input, event or result in a workflow, and of a result that starts another job.
    /// </summary>
    /// <remarks>Each turn of a workflow has its whole history in memory.</remarks>
    public const int KeptBytesMax = 8 << 20;

    private static readonly PayloadLimits None = new(new(), () => "this store has no objects");

    /// <summary>Why no payload can be stored in a blob now, as a clause. Null if one can.</summary>
    public string? Obstacle => findObstacle();

    /// <summary>The limit that applies in place of <see cref="KeptBytesMax"/>.</summary>
    public int Kept => (int)Within(Math.Min(KeptBytesMax, limits.BatchBytesMax / 4));

    public static PayloadLimits Of(CatalogSnapshot catalog) =>
        catalog.Plugins.Find<PayloadLimits>() ?? None;

    /// <summary>Returns the maximum size of a message for a function.</summary>
    public long For(DeployedFunction function) =>
        Math.Min(
            function.Manifest.Limits.Body,
            function.Manifest.Traits.HasReceivers ? Kept : Within(long.MaxValue)
        );

    /// <summary>Returns the sentence that names the limit of <see cref="For"/> and its fix.</summary>
    public string Explain(DeployedFunction function)
    {
        if (For(function) == function.Manifest.Limits.Body)
        {
            return "Raise the function's limit for bodies.";
        }

        if (Obstacle is { } obstacle)
        {
            return $"No message can be larger, because {obstacle}.";
        }

        return function.Manifest.Traits.HasReceivers
            ? "Write a blob, and pass its key to the workflow."
            : "Raise the store's limit for blobs.";
    }

    private long Within(long wanted) =>
        Obstacle is null
            ? Math.Max(MessageLimits.PayloadBytesMax, Math.Min(wanted, limits.BlobBytesMax))
            : MessageLimits.PayloadBytesMax;
}
