using Waverless.Kv;

namespace Waverless.Compatibility;

/// <summary>Returns the refusal of a single write as a result at earlier levels.</summary>
internal static class RefusedWrites
{
    /// <summary>Applies <see cref="Behaviors.ThrowOnRefusedWrites"/> to a write.</summary>
    public static ValueTask<CommitResult> Under(
        this ValueTask<CommitResult> write,
        Behaviors behaviors
    ) => behaviors.ThrowOnRefusedWrites ? write.EnsureCommittedAsync() : write;
}
