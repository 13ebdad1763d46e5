using System.Collections.Concurrent;
using Waverless.Kv;

namespace Waverless.Storage.Objects;

/// <summary>The folder and the bucket of an engine. Thread-safe.</summary>
/// <param name="folder">Null if the engine's disk is only a copy, or is memory.</param>
internal sealed class ObjectPlaces(IObjectStore? folder = null)
{
    public IObjectStore? Folder => folder;

    /// <summary>Null without a node. The engine then only reads objects.</summary>
    public ObjectSettings? Settings { get; set; }

    /// <summary>Returns whether the folder's disk has room for a number of bytes above its reserve.</summary>
    public Func<int, bool> HasRoom { get; init; } = static _ => true;

    public ReaderEpochs Readers { get; } = new();

    /// <summary>The objects whose commit has not ended. They have no reference, but are not unused.</summary>
    public ConcurrentDictionary<ObjectId, bool> Writing { get; } = new();

    /// <summary>The homes that were found in the configured bucket.</summary>
    public ConcurrentDictionary<Guid, bool> FoundHomes { get; } = new();

    /// <summary>Whether the store's format keeps out the releases that cannot read references.</summary>
    public bool HasFormat { get; set; }

    /// <summary>Whether the engine is closing, after which a restore may replace the folder.</summary>
    public bool IsClosed { get; set; }

    /// <exception cref="StorageException">The host has no bucket.</exception>
    public IObjectStore RequireBucket() =>
        Settings?.Bucket
        ?? throw new StorageException(
            StorageError.Failed,
            "storage: the store has blobs in a bucket, but this host has no bucket. Configure the bucket "
                + "with which the blobs were written"
        );
}
