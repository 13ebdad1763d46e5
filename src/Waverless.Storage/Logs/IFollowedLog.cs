using Waverless.Kv.Logs;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Logs;

/// <summary>A shared log whose database also has data that is derived from the partitions.</summary>
internal interface IFollowedLog
{
    /// <summary>Returns the follower of a partition that this node has loaded. Null for none.</summary>
    IPartitionFollower? Follow(LogHead head, PartitionKeys keys);
}

/// <summary>Receives the confirmed commits of a partition in order. No method may block.</summary>
internal interface IPartitionFollower
{
    /// <summary>Receives the encoded records of whole commits.</summary>
    void Add(ReadOnlySpan<byte> records);

    /// <summary>Called after the load, and after the records of each log entry.</summary>
    /// <param name="revision">Revision of the last confirmed commit.</param>
    /// <param name="openView">Opens a snapshot of the confirmed commits.</param>
    void Advance(ulong revision, Func<IKeyspaceView> openView);

    /// <summary>
    /// Waits until the derived data has no value that was replaced or deleted up to a revision. Returns
    /// null, or the reason of a failure.
    /// </summary>
    Task<string?> PurgeAsync(ulong revision);

    /// <summary>Called at least once when the node stops using its copy of the partition.</summary>
    void Close();
}
