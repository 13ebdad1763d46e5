namespace Waverless.Kv;

/// <summary>A storage engine that can tell whether it has room for the end of a run. Thread-safe.</summary>
internal interface IStoreRoom
{
    /// <summary>
    /// Returns why the end of a run that starts now could not be stored, and the remedy. Null if there is
    /// room. Reads only a field while the store accepts all writes.
    /// </summary>
    string? FindObstacle();
}
