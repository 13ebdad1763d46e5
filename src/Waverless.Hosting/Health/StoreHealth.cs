using Waverless.Kv;
using Waverless.Storage;

namespace Waverless.Hosting.Health;

/// <summary>Reports whether the store accepts writes.</summary>
internal sealed class StoreHealth(RocksDbStorageEngine? engine)
{
    private const string Stopped = "The disk has failed. Restart the node to open the store again.";

    /// <summary>Reason why the store rejects writes. Null if it accepts them.</summary>
    public string? Problem
    {
        get
        {
            // The call also finds space that was freed since the last write.
            var obstacle = (engine as IStoreRoom)?.FindObstacle();
            return engine?.Health switch
            {
                StorageHealth.Full => "The disk is full. Reads work, but writes are rejected. "
                    + (
                        obstacle is null
                            ? "Waiting work still runs. "
                            : "Waiting work does not start. "
                    )
                    + "Free up space, or enlarge the disk. "
                    + "If deleted data keeps its space, restart the node.",
                StorageHealth.Stopped => Stopped,
                _ => null,
            };
        }
    }

    /// <summary>Reason why the store needs a restart. Null if it needs none, or has not opened.</summary>
    public string? Failure => engine is { HasStopped: true } ? Stopped : null;
}
