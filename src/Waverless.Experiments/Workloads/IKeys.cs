namespace Waverless.Experiments.Workloads;

/// <summary>Access to an app's keys, independent of the runtime.</summary>
internal interface IKeys
{
    /// <summary>Returns the value of a key. Null if the key does not exist.</summary>
    ValueTask<ReadOnlyMemory<byte>?> GetAsync(string key);

    ValueTask SetAsync(string key, ReadOnlyMemory<byte> value);

    ValueTask DeleteAsync(string key);
}
