using Waverless.Concurrency;

namespace Waverless.Kv;

/// <summary>A storage engine that can keep the chunks of blobs in objects. Thread-safe.</summary>
/// <remarks>Commits and reads still contain the bytes of the chunks.</remarks>
internal interface IObjectEngine
{
    /// <summary>Whether the engine has a folder for objects. Available before the engine is opened.</summary>
    bool HasObjectFolder { get; }

    /// <summary>Lets an open engine write and delete objects.</summary>
    void UseObjects(ObjectSettings settings);

    /// <summary>Returns whether a local partition has written to a bucket.</summary>
    bool UsesBucket(PartitionId partition);

    /// <summary>Declares that the store is a copy, so that it keeps the objects of the original.</summary>
    /// <remarks>Must be called before the first commit.</remarks>
    /// <exception cref="StorageException">The disk has failed.</exception>
    void DisownObjects();
}

/// <summary>The parts of a node that an <see cref="IObjectEngine"/> needs.</summary>
/// <param name="Tasks">Runs deletions in the background.</param>
/// <param name="Bucket">The bucket. Null if the host has none.</param>
/// <param name="Retention">Time for which the bucket keeps an unused object.</param>
/// <param name="MayUseBucket">Returns whether all nodes can read references to the bucket.</param>
internal sealed record ObjectSettings(
    BackgroundTasks Tasks,
    IObjectStore? Bucket,
    TimeSpan Retention,
    Func<bool> MayUseBucket
);
