namespace Waverless.Kv;

/// <summary>
/// A storage engine that can announce a commit's events before the commit is durable.
/// </summary>
/// <remarks>
/// A triggered function may start before the announced commit is durable, but only if its sole
/// effect is to commit to the same partition. If the announced commit is lost, the function's
/// commits fail too. All other functions must wait until the announced commit is durable.
/// </remarks>
internal interface IEarlyEvents
{
    /// <summary>
    /// Whether the engine announces events before their commit is durable. Valid only while the engine is
    /// open.
    /// </summary>
    bool AnnouncesEarly { get; }

    /// <summary>Whether the engine supports <see cref="Commit.SharesSync"/>. Valid while open.</summary>
    bool SharesSyncs { get; }

    /// <summary>
    /// Waits until a commit of a partition and all earlier ones are durable.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="revision">
    /// Revision number of the commit. 0 for the newest commit that a read may have returned.
    /// </param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="StorageException">
    /// The commit was lost, or its outcome is unknown.
    /// </exception>
    ValueTask ConfirmAsync(PartitionId partition, ulong revision, CancellationToken ct);
}
