using System.Collections.Concurrent;
using Waverless.Invocations;

namespace Waverless.Cluster.Calls;

/// <summary>
/// Stores responses that are too large for one message until the caller fetches them. The number of
/// responses and their total size are limited. The oldest responses are removed to make room for new ones.
/// </summary>
internal sealed class StoredResults
{
    public const int CountMax = 1_024;
    private const long BytesMax = 256 * 1024 * 1024;

    private readonly ConcurrentDictionary<ulong, InvocationResult> _results = new();
    private ulong _lastId;
    private ulong _oldest = 1;
    private long _bytes;

    /// <summary>Stores a response and returns its id. Returns null if there is no room.</summary>
    public ulong? Add(in InvocationResult response)
    {
        while (_results.Count >= CountMax || Volatile.Read(ref _bytes) > BytesMax)
        {
            var oldest = Interlocked.Increment(ref _oldest) - 1;
            if (oldest > Volatile.Read(ref _lastId))
            {
                return null;
            }

            Take(oldest);
        }

        var id = Interlocked.Increment(ref _lastId);
        Interlocked.Add(ref _bytes, response.Body.Length);
        _results[id] = response;
        return id;
    }

    /// <summary>Removes a response and returns it. Returns null if it is not stored.</summary>
    public InvocationResult? Take(ulong id)
    {
        if (!_results.TryRemove(id, out var response))
        {
            return null;
        }

        Interlocked.Add(ref _bytes, -response.Body.Length);
        return response;
    }
}
